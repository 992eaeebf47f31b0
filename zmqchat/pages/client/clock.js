/**
 * The cluster's time. This device's clock may be wrong, so use this one for every time that is sent
 * to a node or compared with a time from a node.
 */

const TOLERANCE_MS = 5000; // an HTTP date has whole seconds, and the response takes a while

let offsetMs = 0;
let originMs = NaN; // the value of `deviceOriginMs()` when the offset was measured

/** Milliseconds since 1970. */
export function serverNow() {
  return Date.now() + offsetMs;
}

export function serverDate() {
  return new Date(serverNow());
}

/** @param {number} timeMs the database's time, from WELCOME, or from PING after a set-back */
export function setServerTime(timeMs) {
  offsetMs = timeMs - Date.now();
  originMs = deviceOriginMs();
}

/**
 * Use a response's time if none is known yet, or if this device's clock has been set since.
 * @param {string | null} header the Date header; browsers hide it if another origin responds
 */
export function estimateServerTime(header) {
  const timeMs = Date.parse(header ?? "");
  if (Number.isNaN(timeMs) || Math.abs(deviceOriginMs() - originMs) < TOLERANCE_MS) return;
  setServerTime(Math.abs(timeMs - serverNow()) < TOLERANCE_MS ? serverNow() : timeMs);
}

/** A value that changes only when the device's clock is set, or the device sleeps. */
function deviceOriginMs() {
  return Date.now() - performance.now();
}
