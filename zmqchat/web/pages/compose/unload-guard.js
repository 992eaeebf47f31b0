/**
 * Lets the browser ask before it closes a page that holds what would be lost: files that are chosen
 * or under way, which no reload brings back.
 */

/** @type {(() => boolean)[]} */
const holders = [];
let released = false;

addEventListener("beforeunload", (event) => {
  if (!released && holders.some((holds) => holds())) event.preventDefault();
});

/** @param {() => boolean} holds whether something would be lost now */
export function holdPage(holds) {
  holders.push(holds);
}

/** The person has been asked already, and leaves. */
export function releasePage() {
  released = true;
}
