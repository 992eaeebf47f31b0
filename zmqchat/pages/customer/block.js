/**
 * Shows and remembers that the customer is blocked. It deletes nothing, since a block can be undone.
 *
 * The next page knows of the block before any node responds, so it offers no new identity meanwhile.
 */

import { checkOnWake } from "../client/wake.js";
import { BLOCKED_PREFIX } from "../compose/clear-local-data.js";
import { personalStorage } from "../ui/browser/storage.js";
import { isPageVisible } from "../ui/browser/visibility.js";
import { byId } from "../ui/dom.js";
import { BlockChecks } from "./block-checks.js";

/** @param {string} user */
export function wasBlocked(user) {
  return personalStorage().get(BLOCKED_PREFIX + user) !== "";
}

/** @param {string} user @param {boolean} isBlocked */
export function rememberBlock(user, isBlocked) {
  if (isBlocked !== wasBlocked(user)) {
    personalStorage().set(BLOCKED_PREFIX + user, isBlocked ? "yes" : "");
  }
}

export function isBlockShown() {
  return !byId("blocked", HTMLElement).hidden;
}

/** @param {boolean} isBlocked customer.css then hides what cannot work, and *Forget* */
export function showBlock(isBlocked) {
  byId("blocked", HTMLElement).hidden = !isBlocked;
  byId("text", HTMLTextAreaElement).readOnly = isBlocked;
  document.documentElement.classList.toggle("is-blocked", isBlocked);
}

/** @param {() => Promise<unknown>} check */
export function makeBlockChecks(check) {
  const checks = new BlockChecks(check, isPageVisible);
  checkOnWake(checks);
  for (const type of ["focus", "pointerdown"]) addEventListener(type, () => checks.checkNow());
  return checks;
}
