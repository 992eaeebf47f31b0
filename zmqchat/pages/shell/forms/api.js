/**
 * API client for the settings pages. Requests go to the page's own node and use the session cookie.
 */

import { requireSignIn, staySignedIn } from "../agent.js";
import { Credentials } from "../../client/credentials.js";
import { describeError } from "../../net/failures.js";
import { Refused, rethrowUnexpected } from "../../client/rest.js";
import { setText } from "../../ui/dom.js";
import { ownNode, ownNodeWith, sendFormRequest } from "../../net/own-node.js";
import { Resource } from "../../net/resource.js";
import { reportLoad } from "./loading.js";
import { showPendingChanges } from "../../net/load-state.js";

export const RETRY_MS = 3000;
export const TEST_TIMEOUT_MS = 60_000; // "Test" buttons wait for a third-party server
const TIMEOUT_MS = 15_000;
const POLL_MS = 5000;

export const account = await requireSignIn();
export const credentials = new Credentials(true);
credentials.useCookie(account.xsrf);
staySignedIn(account, credentials);
const api = ownNodeWith(credentials);
showPendingChanges(api.changes);
showPendingChanges(ownNode.changes);

/** @type {Promise<unknown>} */
let lastWrite = Promise.resolve();
let pendingWrites = 0;

// Leaving the page would cancel pending writes, so a link waits for them.
addEventListener("click", (event) => {
  const url = pendingWrites > 0 && getLeavingUrl(event);
  if (!url) return;
  event.preventDefault();
  enqueue(async () => location.assign(url));
});

/**
 * @param {MouseEvent} event
 * @returns {string | null} the address of the node's page that this click opens in this tab
 */
export function getLeavingUrl({ target, defaultPrevented, ctrlKey, metaKey, shiftKey }) {
  const link = target instanceof Element ? target.closest("a") : null;
  if (link?.origin !== location.origin || link.target || link.hasAttribute("download")) return null;
  return defaultPrevented || ctrlKey || metaKey || shiftKey ? null : link.href;
}

/**
 * @param {string} path
 * @param {object} [body] if present, the request is a POST
 * @param {number} [timeoutMs]
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>} the response's data
 */
export async function request(path, body, timeoutMs = TIMEOUT_MS, signal = undefined) {
  // A request with a long timeout, such as a test, shows its own progress.
  const isBackground = timeoutMs > TIMEOUT_MS;
  return (await sendFormRequest(api, { path, body, timeoutMs, signal, isBackground })).data;
}

/**
 * Send a change that cannot act twice, and repeat it if no response arrives.
 * @param {string} path
 * @param {object} body
 * @returns {Promise<any>} the response's data
 */
export async function sendRepeatable(path, body) {
  return (await sendFormRequest(api, { path, body, timeoutMs: TIMEOUT_MS, repeat: "safe" })).data;
}

/**
 * Run a write after all earlier ones, so that responses arrive in order.
 * @template T
 * @param {() => Promise<T>} write
 */
export function enqueue(write) {
  pendingWrites += 1;
  const result = lastWrite.then(write, write).finally(() => (pendingWrites -= 1));
  lastWrite = result;
  return result;
}

/**
 * Run an action and show its REST error, if any.
 * @param {HTMLElement} errorLabel
 * @param {() => Promise<unknown>} action
 * @param {(error: unknown) => string} describe
 * @returns {Promise<boolean>} whether it succeeded
 */
export async function attempt(errorLabel, action, describe = describeError) {
  try {
    await action();
    setText(errorLabel, "");
    return true;
  } catch (error) {
    setText(errorLabel, describe(error));
    return false;
  }
}

/**
 * Load a resource now, and periodically while the page is visible.
 * @param {string} path
 * @param {(data: any) => unknown} show
 * @returns {() => Promise<void>} a function that reloads it immediately
 */
export function poll(path, show) {
  /** @type {unknown} */
  let shown;
  const resource = new Resource(
    () => request(path),
    () => {
      // A site or service has no status until it is set up.
      reportLoad(resource, !(resource.error instanceof Refused));
      if (!resource.error) shown = Promise.resolve(show(resource.data)).catch(rethrowUnexpected);
    },
  );
  const load = async () => {
    await resource.open("");
    await shown;
  };
  repeatWhileVisible(load);
  reportLoad(resource);
  return load;
}

/** @param {() => unknown} load called now, and periodically while the page is visible */
export function repeatWhileVisible(load) {
  let isRunning = false;
  const run = async () => {
    isRunning = true;
    await load();
    isRunning = false;
  };
  const loadIfVisible = () => document.hidden || isRunning || run();
  setInterval(loadIfVisible, POLL_MS);
  document.addEventListener("visibilitychange", loadIfVisible);
  run();
}
