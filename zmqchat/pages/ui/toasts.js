/**
 * Toasts: short messages that disappear automatically, and that the announcer says. Users may miss
 * them, so the same information must be available elsewhere.
 */

import { announce } from "./announcer.js";
import { byId, make } from "./dom.js";

const DURATION_MS = 3000;
const MAX_TOASTS = 3;

/**
 * @param {string} text
 * @param {"good" | "bad"} kind
 * @param {number} [durationMs] with Infinity, the caller removes it
 * @param {string} [conversation] the one that the text is about
 */
export function showToast(text, kind, durationMs = DURATION_MS, conversation = "") {
  const container = byId("toasts", HTMLElement);
  const toast = make("p", "toast", text);
  toast.dataset.kind = kind;
  const passing = [...container.querySelectorAll(".toast:not(.lasting)")];
  for (const old of passing.slice(0, 1 - MAX_TOASTS)) old.remove();
  container.append(toast);
  announce(text, { conversation });
  if (durationMs === Infinity) toast.classList.add("lasting");
  else setTimeout(() => toast.remove(), durationMs);
  return toast;
}

/**
 * Show an error that appears nowhere else.
 * @param {string} text
 */
export function showError(text, durationMs = DURATION_MS) {
  showToast(text, "bad", durationMs);
}
