/**
 * Takes the cursor out of the message field. Until the agent moves it again, her typing changes
 * nothing, and she is told how to return.
 */

import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { announceError, showToast } from "../../ui/toasts.js";
import { makeKeycaps } from "../shortcuts.js";

const log = byId("log", HTMLElement);

let isReleased = false;
/** @type {HTMLElement | null} */
let hint = null;

export function watchStrayTyping() {
  // On the window, to precede the shortcuts: "/" would put the cursor back, in mid-sentence.
  addEventListener("keydown", (event) => isTyping(event) && ignoreIfStray(event), true);
  addEventListener("paste", ignoreIfStray, true);
  addEventListener("pointerdown", endRelease, true);
  addEventListener("focusin", ({ target }) => target !== log && endRelease());
}

export function releaseCursor() {
  log.focus({ preventScroll: true });
  isReleased = document.activeElement === log;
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
  if (!isReleased || document.activeElement !== log) return;
  event.preventDefault();
  event.stopPropagation();
  if (hint) return;
  const shortcut = makeKeycaps("Alt+W").map(({ textContent }) => textContent);
  const text = t("letter.stray_typing", { keys: shortcut.join("+") || "Tab" });
  hint = showToast(text, "bad", Infinity);
  announceError(text);
}
