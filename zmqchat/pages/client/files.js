/**
 * Uploads and downloads files, using a single node.
 *
 * Throws the error classes of rest.js. Uploads use XMLHttpRequest because fetch reports no
 * progress.
 *
 * @typedef {import("./rest.js").Auth} Auth
 * @typedef {import("./protocol.js").FileMetadata} FileMetadata
 *
 * @typedef {object} UploadRequest
 * @property {string} conversation
 * @property {string} uploader the sender's account, needed in open mode (no authentication)
 * @property {File} file
 * @property {string} type
 *
 * @typedef {{onProgress: (fraction: number) => void, signal: AbortSignal}} UploadOptions
 */

import { accessProxy } from "./access-proxy.js";
import { toWellFormed } from "./protocol.js";
import { Unreachable, checkResponse, readJson, sendOnce } from "./rest.js";

const HEADERS_TIMEOUT_MS = 10_000;
const BODY_TIMEOUT_MS = 120_000;
const STALLED_MS = 30_000; // abort an upload that makes no progress for this long

/**
 * @param {string} node the node's origin
 * @param {Auth} auth
 * @param {UploadRequest} payload
 * @param {UploadOptions} options
 * @returns {Promise<FileMetadata>} the file metadata returned by the node
 */
export function upload(node, auth, payload, options) {
  const post = typeof XMLHttpRequest === "undefined" ? postWithoutProgress : postFile;
  return post(uploadUrl(node, payload), auth, payload, options);
}

/**
 * For Node.js and other runtimes without XMLHttpRequest.
 * @type {typeof postFile}
 */
async function postWithoutProgress(url, auth, payload, { signal }) {
  const path = url.pathname + url.search;
  const request = { path, body: payload.file, signal, timeoutMs: BODY_TIMEOUT_MS };
  const result = await sendOnce(url.origin, request, { ...auth, headers: fileHeaders(auth, payload) });
  return result.data;
}

/**
 * @param {Auth} auth
 * @param {{file: File, type: string}} payload
 */
function fileHeaders(auth, { file, type }) {
  const name = encodeURIComponent(toWellFormed(file.name));
  return { ...auth.headers, "Content-Type": type, "X-File-Name": name };
}

/**
 * @param {URL} url
 * @param {Auth} auth
 * @param {{file: File, type: string}} payload
 * @param {UploadOptions} options
 * @returns {Promise<any>} the response's data
 */
export function postFile(url, auth, payload, { onProgress, signal }) {
  const node = url.origin;
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    const fail = () => reject(new Unreachable(`${node}: upload failed`, { isAmbiguous: true }));
    const stallTimer = startTimer(STALLED_MS, () => request.abort());
    request.upload.addEventListener("progress", ({ loaded, total }) => {
      stallTimer.reset();
      onProgress(total > 0 ? loaded / total : 0);
    });
    request.addEventListener("load", () => {
      try {
        resolve(checkResponse(node, request.status, request.response, parseHeaders(request), auth).data);
      } catch (error) {
        reject(error);
      }
    });
    for (const type of ["error", "abort", "timeout"]) request.addEventListener(type, fail);
    request.addEventListener("loadend", () => stallTimer.stop());
    signal.addEventListener("abort", () => request.abort());
    request.open("POST", url);
    request.responseType = "json"; // any other body becomes null
    const headers = fileHeaders(auth, payload);
    for (const [header, value] of Object.entries(headers)) request.setRequestHeader(header, value);
    request.send(payload.file);
  });
}

/**
 * @param {string} node the node's origin
 * @param {Auth} auth
 * @param {string} path
 * @returns {Promise<Blob>}
 */
export async function download(node, auth, path) {
  const url = new URL(path, node);
  const redirect = accessProxy.redirectMode(node, auth);
  const controller = new AbortController();
  const timeout = startTimer(HEADERS_TIMEOUT_MS, () => controller.abort());
  try {
    const response = await fetch(url, { ...auth, redirect, signal: controller.signal });
    timeout.reset(BODY_TIMEOUT_MS);
    if (response.ok) return await response.blob();
    return checkResponse(node, response.status, await readJson(response), response.headers, auth).data;
  } catch (error) {
    if (error instanceof TypeError || error instanceof DOMException) {
      throw new Unreachable(`${node}: ${error}`);
    }
    throw error;
  } finally {
    timeout.stop();
  }
}

/**
 * @param {string} node
 * @param {UploadRequest} payload
 */
function uploadUrl(node, { conversation, uploader }) {
  const url = new URL(filesPath(conversation), node);
  url.searchParams.set("user", uploader);
  return url;
}

/** @param {string} conversation */
export function filesPath(conversation) {
  return `/api/files/${encodeURIComponent(conversation)}`;
}

/**
 * Return the headers that CORS exposes. Reading any other header by name logs a console error.
 * @param {XMLHttpRequest} request
 */
function parseHeaders(request) {
  const lines = request.getAllResponseHeaders().split("\r\n").filter(Boolean);
  return new Headers(lines.map((line) => /** @type {[string, string]} */ (line.split(/: ?(.*)/, 2))));
}

/**
 * Run an action after a period of inactivity.
 * @param {number} delayMs
 * @param {() => void} action
 */
function startTimer(delayMs, action) {
  let timer = setTimeout(action, delayMs);
  return {
    stop: () => clearTimeout(timer),
    reset: (nextMs = delayMs) => {
      clearTimeout(timer);
      timer = setTimeout(action, nextMs);
    },
  };
}
