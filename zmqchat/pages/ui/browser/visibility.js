/**
 * Tracks whether the page is visible and the user is active. An embedded page is visible only if
 * both its tab and its frame are.
 */

const ACTIVE_MS = 60_000; // how long the user counts as active after an input
const INPUT_EVENTS = ["click", "keydown", "beforeinput", "touchmove", "wheel"];

let isFrameVisible = true;
let lastInputAt = -Infinity;
let isAvailable = true; // false while the agent's status is "away"

export function isPageVisible() {
  return isFrameVisible && document.visibilityState === "visible";
}

/** False only in a widget that is closed. */
export function isFrameShown() {
  return isFrameVisible;
}

/**
 * Record that the host page showed or hid this frame.
 * @param {boolean} isVisible
 */
export function setFrameVisible(isVisible) {
  if (isFrameVisible === isVisible) return;
  isFrameVisible = isVisible;
  document.dispatchEvent(new Event("visibilitychange")); // makes listeners check again
}

/** @param {() => void} action runs now, unless the host page has yet to show this frame */
export function whenFrameVisible(action) {
  if (isFrameVisible) action();
  else document.addEventListener("visibilitychange", () => whenFrameVisible(action), { once: true });
}

/** Whether the page has the focus and recent user input. */
export function hasRecentInput() {
  return isPageVisible() && document.hasFocus() && performance.now() - lastInputAt < ACTIVE_MS;
}

/** Like `hasRecentInput`, but false for an agent whose status is "away". */
export function isUserActive() {
  return isAvailable && hasRecentInput();
}

/** @param {boolean} isAway while true, the agent counts as inactive regardless of input */
export function setAway(isAway) {
  isAvailable = !isAway;
}

export function recordActivity() {
  lastInputAt = performance.now();
}

/** @param {() => void} onInput */
export function watchUserInput(onInput) {
  for (const type of INPUT_EVENTS) {
    document.addEventListener(
      type,
      () => {
        recordActivity();
        onInput();
      },
      { passive: true },
    );
  }
  addEventListener("blur", () => {
    lastInputAt = -Infinity;
  });
}
