/** Changes the text of a field as typing would. */

// Chromium types each line by itself, which takes seconds for a long stack trace.
const MAX_TYPED_LINES = 20;

/**
 * Replace a part of the focused field. Unlike `setRangeText`, this can be undone with Ctrl+Z.
 * @param {HTMLTextAreaElement} field
 * @param {number} start
 * @param {number} end
 * @param {string} text
 */
export function replaceRange(field, start, end, text) {
  field.focus();
  field.setSelectionRange(start, end);
  const { value } = field;
  if (text.split("\n").length > MAX_TYPED_LINES) {
    const html = text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
    if (document.execCommand("insertHTML", false, html)) {
      if (field.value === value.slice(0, start) + text + value.slice(end)) return;
      field.value = value;
      field.setSelectionRange(start, end);
    }
  }
  if (document.execCommand("insertText", false, text)) return;
  field.setRangeText(text, start, end, "end");
  field.dispatchEvent(new Event("input", { bubbles: true })); // saves the draft
}

/**
 * Replace a range with a text that empty lines separate from its neighbours.
 * @type {typeof replaceRange}
 */
export function putBlock(field, start, end, text) {
  const { value } = field;
  const gap = (near = "\n", far = "\n") => (near !== "\n" ? "\n\n" : far !== "\n" ? "\n" : "");
  const [before, after] = [gap(value[start - 1], value[start - 2]), gap(value[end], value[end + 1])];
  replaceRange(field, start, end, before + text + after);
}

/**
 * Call `listener` when the cursor or the selection in a field may have changed.
 * @param {HTMLTextAreaElement} field
 * @param {() => void} listener
 */
export function watchSelection(field, listener) {
  document.addEventListener("selectionchange", listener); // older browsers send it only here
  for (const type of ["select", "input", "focus"]) field.addEventListener(type, listener);
}
