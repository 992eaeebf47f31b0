/**
 * Asks for confirmation before leaving a page with selected or uploading files, which would not
 * survive a reload.
 */

/** @type {(() => boolean)[]} */
const holders = [];
let released = false;

addEventListener("beforeunload", (event) => {
  if (!released && holders.some((holds) => holds())) event.preventDefault();
});

/** @param {() => boolean} holds returns whether leaving would lose data */
export function holdPage(holds) {
  holders.push(holds);
}

/** Disable the prompt because the user has already confirmed. */
export function releasePage() {
  released = true;
}
