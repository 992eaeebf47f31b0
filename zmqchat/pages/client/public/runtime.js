/**
 * Names the web APIs that a runtime lacks. Each step checks only those that it uses, so a server
 * can render a client without `WebSocket`, and an app can show a chat without `crypto`.
 */

import { ClientError } from "./errors.js";

const PROBES = {
  AbortController: () => AbortController,
  Blob: () => Blob,
  "crypto.getRandomValues": () => crypto.getRandomValues,
  fetch: () => fetch,
  "performance.now": () => performance.now,
  queueMicrotask: () => queueMicrotask,
  TextEncoder: () => TextEncoder,
  URL: () => new URL("http://localhost").origin, // the class may be incomplete
  WebSocket: () => WebSocket,
};

/** @param {(keyof typeof PROBES)[]} names */
export function requireApis(...names) {
  const missing = names.filter((name) => !isAvailable(name));
  if (missing.length === 0) return;
  throw new ClientError("missing_api", `this runtime needs a polyfill for ${missing.join(", ")}`);
}

/** @param {keyof typeof PROBES} name */
function isAvailable(name) {
  try {
    return Boolean(PROBES[name]());
  } catch {
    return false;
  }
}
