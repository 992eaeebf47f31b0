/** Separate from channel-kinds.js, so that modules without DOM can import it. */

/** @param {string} kind */
export function isMessenger(kind) {
  return kind !== "" && kind !== "email";
}
