/**
 * Detects key events that belong to an input method editor (IME).
 *
 * Chrome and Firefox set `isComposing` on the Enter that picks a candidate. Safari ends the
 * composition before that Enter and leaves key code 229 as the only trace. Some builds also report
 * 229 for a later, real Enter, so 229 counts only right after a composition.
 */

const SAFARI_ENTER_MS = 50;

/**
 * @param {HTMLElement | Document} field
 * @returns {(event: KeyboardEvent) => boolean} whether a key event is part of composing
 */
export function watchComposition(field) {
  let composing = false;
  let lastEnd = -Infinity;
  field.addEventListener("compositionstart", () => {
    composing = true;
  });
  field.addEventListener("compositionend", ({ timeStamp }) => {
    composing = false;
    lastEnd = timeStamp;
  });
  return (event) =>
    event.isComposing ||
    composing ||
    (event.keyCode === 229 && event.timeStamp - lastEnd < SAFARI_ENTER_MS);
}

// An Enter that picks a candidate must never submit a form.
const isComposing = watchComposition(document);
document.addEventListener("keydown", (event) => {
  const isField = event.target instanceof HTMLInputElement;
  if (isField && event.key === "Enter" && isComposing(event)) event.preventDefault();
});
