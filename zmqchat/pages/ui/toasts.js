/**
 * Toasts: short messages that disappear automatically. Screen readers do not announce them and
 * users may miss them, so the same information must be available elsewhere.
 */

import { byId, make } from "./dom.js";

const DURATION_MS = 3000;
const MAX_TOASTS = 3;

/**
 * @param {string} text
 * @param {"good" | "bad"} kind
 * @param {number} [durationMs]
 */
export function showToast(text, kind, durationMs = DURATION_MS) {
  const container = byId("toasts", HTMLElement);
  const toast = make("p", "toast", text);
  toast.dataset.kind = kind;
  while (container.childElementCount >= MAX_TOASTS) container.firstElementChild?.remove();
  container.append(toast);
  setTimeout(() => toast.remove(), durationMs);
  return toast;
}

/**
 * Show an error that appears nowhere else, and announce it to screen readers.
 * @param {string} text
 */
export function showError(text, durationMs = DURATION_MS) {
  showToast(text, "bad", durationMs);
  const liveRegion = byId("failure", HTMLElement);
  liveRegion.textContent = "";
  setTimeout(() => (liveRegion.textContent = text)); // deferred so that repeats are announced
}
