/**
 * Asks for confirmation before the user leaves the page, if leaving would lose data such as files
 * that are selected or still uploading, or would interrupt work that no node has confirmed.
 */

/** @type {(() => boolean)[]} */
const guards = [];
let isAllowed = false;
let mayInterrupt = false;

addEventListener("beforeunload", (event) => {
  if (!isAllowed && guards.some((wouldLoseData) => wouldLoseData())) event.preventDefault();
});

/** @param {() => boolean} wouldLoseData returns whether leaving would lose data */
export function guardUnload(wouldLoseData) {
  guards.push(wouldLoseData);
}

/** @param {() => boolean} hasUnconfirmed */
export function guardUnconfirmed(hasUnconfirmed) {
  guardUnload(() => !mayInterrupt && hasUnconfirmed());
}

/** Call this before the page leaves by itself, when staying could not finish the work. */
export function allowInterruption() {
  mayInterrupt = true;
}

/** Disable the prompt because the user has already confirmed. */
export function allowUnload() {
  isAllowed = true;
}
