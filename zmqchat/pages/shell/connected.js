/** The optional features that are connected, by settings section. `SetupStatus` loads them. */

/** @type {Record<string, Record<string, string> | undefined>} */
let connected = {};
/** @type {(() => void)[]} */
const listeners = [];

/**
 * Return a section's `staff_facts`; undefined if it is not connected, or until the status is loaded.
 * @param {string} section
 */
export function getConnected(section) {
  return connected[section];
}

/** @param {() => void} listener */
export function onConnectedChange(listener) {
  listeners.push(listener);
}

/** @param {typeof connected} loaded */
export function setConnected(loaded) {
  if (JSON.stringify(loaded) === JSON.stringify(connected)) return;
  connected = loaded;
  for (const listener of listeners) listener();
}
