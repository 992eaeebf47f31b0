/**
 * Decides when the widget loads its frame. A closed widget needs one only for a known customer, and
 * then waits until a busy node admits it. A *lazy* one loads it only if it cannot wait.
 *
 * @typedef {import("./page-user.js").NamedUser | null} User
 * @typedef {import("../customer/user-storage.js").Values} Values the user's, from the browser's storage
 */

import { IDENTITY_KEY, LAST_MESSAGE_KEY, SIGNED_IN_PREFIX } from "../customer/ownership.js";

const UNSENT_PREFIX = "zmqchat-unsent/"; // as in compose/page-unsent-storage.js
const ACTIVE_MS = 7 * 24 * 3600 * 1000; // an answer may follow this long after any message

/** @param {Values} values @param {string} prefix */
const hasKey = (values, prefix) => Object.keys(values).some((key) => key.startsWith(prefix));

/**
 * Whether an answer may follow, or a message is unsent.
 * @param {Values} values
 */
export function hasConversation(values) {
  return Date.now() - Number(values[LAST_MESSAGE_KEY]) < ACTIVE_MS || hasKey(values, UNSENT_PREFIX);
}

/**
 * Whether there may be unread messages, or a guest's sign-in to report.
 * @param {User} user
 * @param {Values} values
 */
export function needsFrame(user, values) {
  const { token } = user || {};
  return Boolean(token) || IDENTITY_KEY in values || hasKey(values, SIGNED_IN_PREFIX);
}

/** @param {Values} values */
function hasFreshIdentity(values) {
  try {
    return Date.now() < JSON.parse(values[IDENTITY_KEY]).renewAt;
  } catch {
    return false;
  }
}

export class FrameRules {
  constructor() {
    this.isAdmitted = false; // by a node, or because waiting makes no sense
    this.waits = 0; // responses with `waitMs`
  }

  /**
   * @param {{isOpen: boolean, isLazy: boolean, user: User, values: Values}} state
   * @returns {"load" | "wait" | "idle" | "none"} "idle" does not ask the node again
   */
  decide({ isOpen, isLazy, user, values }) {
    if (isOpen) return "load";
    if (!needsFrame(user, values)) return "none";
    const { token, getToken } = user || {};
    const mayExpire = token && !getToken;
    if (hasConversation(values)) return "load";
    const mustSignIn = hasKey(values, SIGNED_IN_PREFIX) || (mayExpire && !hasFreshIdentity(values));
    if (isLazy && !mustSignIn) return "idle";
    // A token lasts for about two waits.
    return this.isAdmitted || (mayExpire && this.waits > 2) ? "load" : "wait";
  }
}
