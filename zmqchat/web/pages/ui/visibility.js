/**
 * Tracks whether the page is visible (its tab and, if embedded, its frame) and whether the user is
 * active.
 */

const ATTENDED_MS = 60_000; // since the last input
const ACTS = ["click", "keydown", "touchmove", "wheel"];

let shown = true;
let actedAt = -Infinity;
let isBack = true; // not away from the desk

export function isInSight() {
  return shown && document.visibilityState === "visible";
}

/**
 * Record that the host page showed or hid this frame.
 * @param {boolean} visible
 */
export function setShown(visible) {
  if (shown === visible) return;
  shown = visible;
  document.dispatchEvent(new Event("visibilitychange")); // makes listeners check again
}

/** Whether the page has the focus and recent user input. */
export function isAttended() {
  return isBack && document.hasFocus() && performance.now() - actedAt < ATTENDED_MS;
}

/** @param {boolean} isAway an agent who is away is inactive, regardless of input */
export function setAway(isAway) {
  isBack = !isAway;
}

/** Record user activity. */
export function attend() {
  actedAt = performance.now();
}

/** @param {() => void} onAct */
export function watchActs(onAct) {
  for (const act of ACTS) {
    document.addEventListener(
      act,
      () => {
        attend();
        onAct();
      },
      { passive: true },
    );
  }
  addEventListener("blur", () => {
    actedAt = -Infinity;
  });
}
