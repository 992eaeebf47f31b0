/** Confirms the latest action in a toast, with a button to undo it. */

import { byId, make } from "../ui/dom.js";
import { t } from "../i18n.js";
import { describeShortcut } from "./shortcuts.js";

const DURATION_MS = 8000;

/**
 * @param {string} text
 * @param {(() => void) | null} undo
 */
export function showResult(text, undo) {
  document.querySelector(".action-result")?.remove();
  const toast = make("p", "toast", text);
  toast.classList.add("action-result");
  toast.dataset.kind = "good";
  byId("toasts", HTMLElement).append(toast);
  byId("case-result", HTMLElement).textContent = text;
  setTimeout(() => toast.remove(), DURATION_MS);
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
