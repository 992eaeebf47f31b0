/** Blanks such as `{?order number}`, which the agent fills in after inserting a saved reply. */

import { findBlank, hideCode } from "../../shell/replies/reply-text.js";
import { restoreOnCancel } from "../../ui/ime.js";

/** @type {Set<string>} Only these count inside code, where a pasted `{?page}` is no blank. */
const insertedBlanks = new Set();

/** @param {string} reply the text that is being inserted */
export function rememberBlanks(reply) {
  for (let blank = findBlank(reply); blank; blank = findBlank(reply, blank.end))
    insertedBlanks.add(reply.slice(blank.start, blank.end));
}

/**
 * Select the next blank, so that typing replaces it.
 * @param {HTMLTextAreaElement} field
 * @returns {boolean} whether there is one
 */
export function selectBlank(field, from = 0) {
  const { value } = field;
  const withoutCode = hideCode(value);
  for (let blank = findBlank(value, from); blank; blank = findBlank(value, blank.end)) {
    const { start, end } = blank;
    const isCode = withoutCode[start] !== value[start];
    if (isCode && !insertedBlanks.has(value.slice(start, end))) continue;
    field.setSelectionRange(start, end);
    return true;
  }
  return false;
}

/**
 * Make Tab lead to the next blank. After the last one, it leaves the field as usual.
 * A cancelled composition leaves the selected blank in place.
 * @param {HTMLTextAreaElement} field
 */
export function activateBlanks(field) {
  restoreOnCancel(field, (selected) => findBlank(selected) !== null);
  field.addEventListener("keydown", (event) => {
    const isTab = event.key === "Tab" && !event.shiftKey && !event.defaultPrevented;
    if (isTab && selectBlank(field, field.selectionEnd)) event.preventDefault();
  });
}
