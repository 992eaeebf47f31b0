/**
 * Takes the cursor out of the message field. Until the agent moves it again, her typing changes
 * nothing, and a hint shows how to return.
 */

import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showToast } from "../../ui/toasts.js";
import { makeKeycaps } from "../shortcuts.js";

const log = byId("log", HTMLElement);

let isReleased = false;
/** @type {HTMLElement | null} */
let hint = null;

export function watchStrayTyping() {
  // On the window, to precede the shortcuts: "/" would put the cursor back, in mid-sentence.
  addEventListener("keydown", (event) => isTyping(event) && ignoreIfStray(event), true);
  addEventListener("paste", ignoreIfStray, true);
  // Removing the hint moves the other toasts, so a click on their "Undo" must finish first.
  addEventListener("click", ({ isTrusted }) => isTrusted && endRelease(), true);
  addEventListener("focusin", () => {
    if (!document.activeElement?.matches("#log, #toasts *")) endRelease();
  });
}

export function releaseCursor() {
  // On a phone, writing hides the thread, which then cannot take the focus.
  if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
  log.focus({ preventScroll: true });
  isReleased = true;
}

function endRelease() {
  isReleased = false;
  hint?.remove();
  hint = null;
}

/** @param {KeyboardEvent} event Enter counts with any modifier, since it could send a draft */
function isTyping({ key, altKey, ctrlKey, metaKey }) {
  return key === "Enter" || (!altKey && !ctrlKey && !metaKey && /^(.|Backspace)$/u.test(key));
}

/** @param {Event} event */
function ignoreIfStray(event) {
  if (!isReleased || !document.activeElement?.matches("#log, body")) return;
  event.preventDefault();
  event.stopPropagation();
  if (hint) return;
  const shortcut = makeKeycaps("Alt+W").map(({ textContent }) => textContent);
  const text = t("letter.stray_typing", { keys: shortcut.join("+") || "Tab" });
  hint = showToast(text, "bad", Infinity);
}
