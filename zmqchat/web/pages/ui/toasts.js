/**
 * Toasts: short messages that disappear automatically. Screen readers do not announce them and
 * users may miss them, so the same information must be available elsewhere.
 */

import { byId, make } from "./dom.js";

const DURATION_MS = 3000;
const CLICKABLE_MS = 8000; // for clickable toasts
const MAX_TOASTS = 3;

/**
 * @param {string} text
 * @param {"good" | "bad"} kind
 * @param {() => void} [onClick] opens the subject of the toast
 */
export function showToast(text, kind, onClick) {
  const container = byId("toasts", HTMLElement);
  const toast = make("p", "toast", text);
  toast.dataset.kind = kind;
  while (container.childElementCount >= MAX_TOASTS) container.firstElementChild?.remove();
  container.append(toast);
  setTimeout(() => toast.remove(), onClick ? CLICKABLE_MS : DURATION_MS);
  if (onClick === undefined) return;
  toast.classList.add("offer");
  toast.addEventListener("click", () => {
    toast.remove();
    onClick();
  });
}

/**
 * Show an error that appears nowhere else, and announce it to screen readers.
 * @param {string} text
 */
export function showError(text) {
  showToast(text, "bad");
  const liveRegion = byId("failure", HTMLElement);
  liveRegion.textContent = "";
  setTimeout(() => (liveRegion.textContent = text)); // deferred so that repeats are announced
}
