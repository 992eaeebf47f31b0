/** Confirms the latest action in a toast. The menu offers "Undo" until the next action. */

import { byId, make } from "../ui/dom.js";
import { showToast } from "../ui/toasts.js";
import { t } from "../i18n.js";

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
  const menuItem = byId("case-undo", HTMLElement);
  menuItem.hidden = undo === null;
  menuItem.onclick = null;
  if (undo === null) return;
  menuItem.textContent = t("case.undo_result", { text });
  const button = make("button", "quiet", t("case.undo"));
  button.title = menuItem.title;
  button.tabIndex = -1; // toasts are hidden from screen readers
  button.onclick = menuItem.onclick = () => {
    menuItem.hidden = true;
    menuItem.onclick = null;
    toast.remove();
    undo();
  };
  toast.append(button);
}
