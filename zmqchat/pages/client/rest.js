/**
 * Sends one REST request to one node. The request can fail in six ways:
 *
 * `Refused`: the node rejected the request, and so would any other node.
 * `Unreachable`: no usable response; try another node, or retry later.
 * `BadGateway`: a proxy could not reach a node; a load balancer may pick another one next time.
 * `ServerError`: status 500; the request itself may be the cause.
 * `RateLimited`: too many requests; every node will reject this client for a while.
 * `QueryTimeout`: the database query took too long; trying another node would only add load.
 *
 * @typedef {object} Auth The credentials of a request.
 * @property {RequestCredentials} credentials whether the browser sends cookies
 * @property {Record<string, string>} headers
 *
 * @typedef {object} RestRequest
 * @property {string} path
 * @property {Record<string, string | number | undefined>} [query]
 * @property {object} [body] if present, the request is a POST
 * @property {boolean} [keepalive] whether the request continues after the page has closed
 * @property {AbortSignal} [signal] cancels the request, which then throws like a timeout
 * @property {number} [timeoutMs]
 * @property {string} [timeoutCode] if set, a timeout throws `Refused` with this code. This prevents
 *   a retry on another node, which would only add to the database load.
 */

import { estimateServerTime } from "./clock.js";

// The short timeout finds a dead node quickly. After it has expired, requests get the long one for a
// while, or nothing would ever load on a slow network.
const RESPONSE_TIMEOUT_MS = 4000;
const SLOW_RESPONSE_TIMEOUT_MS = 12_000;
const SLOW_PERIOD_MS = 60_000;
const TOO_MANY_REQUESTS = 429;
const SERVER_ERROR = 500;
const GATEWAY_STATUSES = [502, 503];
export const MAX_BALANCER_RETRIES = 4;

let lastSlowTime = -Infinity;

export class Refused extends Error {
  /**
   * @param {string} message
   * @param {string} code the stable error code
   * @param {any} [data] details, for some codes
   * @param {{field?: string | null, reason?: string | null}} [cause] of a `bad_argument`
   */
  constructor(message, code, data, { field, reason } = {}) {
    super(message);
    this.code = code;
    this.data = data;
    this.field = field;
    this.reason = reason;
  }
}

export class Unreachable extends Error {}

export class BadGateway extends Unreachable {}

export class ServerError extends Unreachable {}

export class RateLimited extends Unreachable {
  /**
   * @param {string} message
   * @param {number} retryAfterS 0 without a Retry-After header
   */
  constructor(message, retryAfterS) {
    super(message);
    this.retryAfterS = retryAfterS;
  }
}

export class QueryTimeout extends Unreachable {}

/**
 * Rethrow any error other than a failed request, since it is a bug.
 * @param {unknown} error
 * @returns {asserts error is Refused | Unreachable}
 */
export function rethrowUnexpected(error) {
  if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
}

/** @type {Auth} for public endpoints */
export const NO_AUTH = Object.freeze({ credentials: "omit", headers: {} });

/**
 * Send a request. Repeat a GET after `BadGateway`, but not a POST, which may have taken effect.
 * @type {typeof sendOnce}
 */
export async function sendRequest(node, request, auth) {
  for (let retries = request.body ? 0 : MAX_BALANCER_RETRIES; ; retries -= 1) {
    try {
      return await sendOnce(node, request, auth);
    } catch (error) {
      if (!(error instanceof BadGateway && retries)) throw error;
    }
  }
}

/**
 * @param {string} node the node's origin
 * @param {RestRequest} request
 * @param {Auth} auth
 * @returns {Promise<any>} the response body
 */
export async function sendOnce(node, request, auth) {
  const url = new URL(request.path, node);
  for (const [name, value] of Object.entries(request.query ?? {})) {
    if (value !== undefined) url.searchParams.set(name, String(value));
  }
  const [response, result] = await fetchJson(url, request, auth);
  estimateServerTime(response.headers.get("Date"));
  return checkResponse(url.origin, response.status, result, response.headers);
}

/**
 * Throw the matching error unless the response is successful.
 * @param {string} node the node's origin
 * @param {number} status
 * @param {any} result
 * @param {Headers} headers
 * @returns {any} the response body
 */
export function checkResponse(node, status, result, headers) {
  if (result.error === "query_timeout") throw new QueryTimeout(result.msg);
  if (status === SERVER_ERROR) throw new ServerError(`${node}: ${result.msg}`);
  if (status >= 500) throw new Unreachable(`${node}: ${result.msg}`);
  // A short wait makes no room for another scheduled message.
  if (status === TOO_MANY_REQUESTS && result.error !== "too_many_scheduled") {
    throw new RateLimited(result.msg, Number(headers.get("Retry-After")) || 0);
  }
  if (result.code !== 1) throw new Refused(result.msg, result.error ?? "", result.data, result);
  return result;
}

/**
 * @param {URL} url
 * @param {RestRequest} request
 * @param {Auth} auth
 * @returns {Promise<[Response, any]>} the response and its parsed body
 */
async function fetchJson(url, request, { credentials, headers }) {
  const startTime = performance.now();
  const usualMs = startTime - lastSlowTime < SLOW_PERIOD_MS ? SLOW_RESPONSE_TIMEOUT_MS : RESPONSE_TIMEOUT_MS;
  const { body, keepalive, signal, timeoutMs = usualMs, timeoutCode } = request;
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, timeoutMs);
  if (signal?.aborted) abort();
  signal?.addEventListener("abort", abort);
  /** @type {RequestInit} */
  const options = { credentials, headers, keepalive, cache: "no-store", signal: controller.signal };
  if (body !== undefined) {
    options.method = "POST";
    options.body = body instanceof Blob ? body : JSON.stringify(body);
    options.headers = { "Content-Type": "application/json", ...headers };
  }
  let status = 0;
  try {
    const response = await fetch(url, options);
    status = response.status;
    return [response, await response.json()];
  } catch (error) {
    if (timeoutCode !== undefined && controller.signal.aborted) {
      throw new Refused(`${url.origin}: request timed out`, timeoutCode);
    }
    if (GATEWAY_STATUSES.includes(status)) throw new BadGateway(`${url.origin}: ${status}`);
    if (status === SERVER_ERROR) throw new ServerError(`${url.origin}: ${status}`);
    // Connection refused or reset, timeout, or invalid JSON: this node is unusable for now.
    throw new Unreachable(`${url.origin}: ${error}`);
  } finally {
    clearTimeout(timer);
    const isSlow = performance.now() - startTime > RESPONSE_TIMEOUT_MS * 0.9; // timers are not exact
    if (isSlow && !request.timeoutMs) lastSlowTime = performance.now();
    signal?.removeEventListener("abort", abort);
  }
}

/**
 * @template T
 * @param {Promise<T>} request
 * @returns {Promise<T | null>}
 */
export async function nullIfNotFound(request) {
  try {
    return await request;
  } catch (error) {
    if (error instanceof Refused && error.code === "not_found") return null;
    throw error;
  }
}
