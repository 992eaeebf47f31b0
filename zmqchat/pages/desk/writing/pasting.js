/**
 * Keeps formatting from removing characters of a text that was pasted or dropped into an answer.
 *
 * The browser inserts the text as usual. Marking it as code is a second step, which the agent sees
 * in the field, and can undo by itself.
 */

import { leaveFence, protectPasted } from "../../shell/writing/code.js";
import { applyChange } from "../../shell/writing/formats.js";
import { hasTouchKeyboard } from "../../ui/enter-key.js";
import { t } from "../../ui/i18n.js";
import { showToast } from "../../ui/toasts.js";

const FORMATTED_FIELDS = "#text, .edit-dialog textarea";

/** @param {Event} event */
export function isPaste(event) {
  return event instanceof InputEvent && event.inputType.startsWith("insertFrom");
}

export function protectPastedText() {
  /** @type {number | null} where the text that is being pasted begins */
  let pasteStart = null;
  /** @type {HTMLElement | undefined} */
  let notice;
  document.addEventListener("beforeinput", (event) => {
    pasteStart = null;
    const field = getField(event);
    if (!field) return;
    const typed = event.inputType === "insertText" ? (event.data ?? "") : "";
    const addsText = event.inputType === "insertFromPaste" || /^[^\x60]/.test(typed);
    if (addsText && field.selectionStart === field.selectionEnd) {
      const change = leaveFence(field.value, field.selectionStart);
      if (change) applyChange(field, change);
    }
    // An on-screen keyboard types the text of its own clipboard, all at once.
    if (isPaste(event) || (typed.length > 2 && hasTouchKeyboard()))
      pasteStart = field.selectionStart;
  });
  document.addEventListener("input", (event) => {
    const field = getField(event);
    if (!field || pasteStart === null) return;
    const { value, selectionStart, selectionEnd } = field;
    const start = selectionStart < selectionEnd ? selectionStart : pasteStart; // a drop is selected
    pasteStart = null;
    const change = protectPasted(value, start, selectionEnd);
    if (!change) return;
    applyChange(field, change);
    notice?.remove();
    notice = showToast(t("format.pasted_as_code"), "good");
  });
}

/** @param {Event} event */
function getField({ target }) {
  return target instanceof HTMLTextAreaElement && target.matches(FORMATTED_FIELDS) ? target : null;
}
