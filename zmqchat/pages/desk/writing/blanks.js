/** Blanks such as `{?order number}`, which the agent fills in after inserting a saved reply. */

import { findBlank } from "../../shell/replies/reply-text.js";
import { restoreOnCancel } from "../../ui/ime.js";

/**
 * Select the next blank, so that typing replaces it.
 * @param {HTMLTextAreaElement} field
 * @returns {boolean} whether there is one
 */
export function selectBlank(field, from = 0) {
  const blank = findBlank(field.value, from);
  if (blank) field.setSelectionRange(blank.start, blank.end);
  return blank !== null;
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
