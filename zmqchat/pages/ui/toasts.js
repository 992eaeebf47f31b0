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
 * @param {number} [durationMs] with Infinity, the caller removes it
 */
export function showToast(text, kind, durationMs = DURATION_MS) {
  const container = byId("toasts", HTMLElement);
  const toast = make("p", "toast", text);
  toast.dataset.kind = kind;
  const passing = [...container.querySelectorAll(".toast:not(.lasting)")];
  for (const old of passing.slice(0, 1 - MAX_TOASTS)) old.remove();
  container.append(toast);
  if (durationMs === Infinity) toast.classList.add("lasting");
  else setTimeout(() => toast.remove(), durationMs);
  return toast;
}

/**
 * Show an error that appears nowhere else, and announce it to screen readers.
 * @param {string} text
 */
export function showError(text, durationMs = DURATION_MS) {
  showToast(text, "bad", durationMs);
  announceError(text);
}

/** @param {string} text */
export function announceError(text) {
  const liveRegion = byId("failure", HTMLElement);
  liveRegion.textContent = "";
  setTimeout(() => (liveRegion.textContent = text)); // deferred so that repeats are announced
}
