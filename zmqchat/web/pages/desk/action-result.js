/** Confirms the latest action in a toast, with a button to undo it. */

import { byId, make } from "../ui/dom.js";
import { showToast } from "../ui/toasts.js";
import { t } from "../i18n.js";
import { describeShortcut } from "./shortcuts.js";

const DURATION_MS = 8000;

/**
 * @param {string} text
 * @param {(() => void) | null} undo
 */
export function showResult(text, undo) {
  document.querySelector(".action-result")?.remove();
  const toast = showToast(text, "good", DURATION_MS);
  toast.classList.add("action-result");
  byId("case-result", HTMLElement).textContent = text;
  if (undo === null) return;
  const button = make("button", "quiet", t("case.undo"));
  button.id = "case-undo";
  button.tabIndex = -1; // toasts are hidden from screen readers; the keyboard has a shortcut
  button.addEventListener("click", () => {
    toast.remove();
    undo();
  });
  describeShortcut(button);
  toast.append(button);
}
