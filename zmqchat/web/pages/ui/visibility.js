/**
 * Whether a person can see this page: its tab is in front, and so is its frame, if it is in one. And
 * whether somebody is there to see it.
 */

const ATTENDED_MS = 60_000; // after an act
const ACTS = ["click", "keydown", "touchmove", "wheel"];

let shown = true;
let actedAt = -Infinity;
let isBack = true; // not away from the desk

export function isInSight() {
  return shown && document.visibilityState === "visible";
}

/**
 * The page around this one shows or hides it.
 * @param {boolean} visible
 */
export function setShown(visible) {
  if (shown === visible) return;
  shown = visible;
  document.dispatchEvent(new Event("visibilitychange")); // whoever asks, asks again
}

/** Whether somebody has done something here a moment ago, and the page has the focus. */
export function isAttended() {
  return isBack && document.hasFocus() && performance.now() - actedAt < ATTENDED_MS;
}

/** @param {boolean} isAway by their own word, whatever they do here */
export function setAway(isAway) {
  isBack = !isAway;
}

/** Somebody does something here. */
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
