/**
 * Keeps the keys of an input method editor (IME) from every `keydown` handler of the page.
 * Each page's bundle starts with this module (web/assets/bundle.py), so its listener is the first.
 *
 * A key that the IME has handled has the key code 229. Chromium and Firefox report it before the
 * composition ends; Safari afterwards, without `isComposing`. A Korean IME ends its last syllable
 * and then passes Enter on, as an ordinary key.
 */

import { hasTouchKeyboard } from "./enter-key.js";

const IME_KEY_CODE = 229;
// Some Safari builds also report 229 for a later, real Enter.
const SAFARI_ENTER_MS = 50;

let endedAt = -Infinity;

addEventListener("compositionend", ({ timeStamp }) => (endedAt = timeStamp), true);
addEventListener("keydown", stopImeKey, true);

/**
 * Whether an `input` event only shows a step towards a text, such as Pinyin. A search must wait.
 * Korean has no such steps: its last syllable is the text itself, and stays in composition.
 * @param {Event} event
 */
export function isUnfinished(event) {
  const { isComposing, inputType, data } = /** @type {InputEvent} */ (event);
  const isStep = isComposing ?? inputType === "insertCompositionText"; // older Safari has no flag
  return isStep && !composesWords() && !/\p{sc=Hangul}/u.test(data ?? "");
}

/**
 * Watch a field's text, except while it is unfinished.
 * @param {HTMLElement} field
 * @param {() => void} onTyped may be called twice for one change
 */
export function watchFinishedText(field, onTyped) {
  field.addEventListener("input", (event) => isUnfinished(event) || onTyped());
  field.addEventListener("compositionend", () => onTyped()); // no `input` follows in Chromium
}

/**
 * Bring back the selected text that a composition has replaced, if the composition is cancelled.
 * @param {HTMLTextAreaElement} field
 * @param {(selected: string) => boolean} shouldRestore
 */
export function restoreOnCancel(field, shouldRestore) {
  let [text, start, end] = ["", 0, 0];
  field.addEventListener("compositionstart", () => {
    [text, start, end] = [field.value, field.selectionStart, field.selectionEnd];
  });
  field.addEventListener("compositionend", ({ data }) => {
    const selected = text.slice(start, end);
    const isCancelled = !data && field.value === text.slice(0, start) + text.slice(end);
    text = "";
    if (!isCancelled || !shouldRestore(selected)) return;
    field.setRangeText(selected, start, start, "select");
    field.dispatchEvent(new Event("input", { bubbles: true })); // saves the draft
  });
}

/** @param {KeyboardEvent} event */
function stopImeKey(event) {
  if (!isImeKey(event)) return;
  event.stopImmediatePropagation();
  // The browser must neither close a dialog nor submit a form. The IME has had the key already.
  const submits = event.key === "Enter" && event.target instanceof HTMLInputElement;
  if (submits || event.key === "Escape") event.preventDefault();
}

/** @param {KeyboardEvent} event */
function isImeKey({ key, keyCode, isComposing, timeStamp }) {
  if (keyCode !== IME_KEY_CODE) return isComposing && !composesWords();
  return isComposing || key !== "Enter" || timeStamp - endedAt < SAFARI_ENTER_MS;
}

/** On-screen keyboards compose ordinary words, and Android's send a real Enter in mid-word. */
function composesWords() {
  return hasTouchKeyboard() || /Android/.test(navigator.userAgent);
}
