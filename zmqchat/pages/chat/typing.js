/**
 * Typing and viewing indicators, which are sent as TYPING events.
 *
 * `TypingReporter` sends this page's activity on every change and repeats it every few seconds.
 * `TypingTracker` tracks the activity of other users. An activity that is not repeated expires,
 * because the user's node or network may have failed.
 *
 * @typedef {object} UserActivity A user's activity in a conversation.
 * @property {string} user
 * @property {string} displayName
 * @property {boolean} typing false if only viewing
 *
 * @typedef {{conversation: string, typing: boolean, viewing: boolean}} Activity
 */

import { KEY, TYPING_EXPIRY_MS, TYPING_REPEAT_MS } from "../client/protocol.js";
import { formatList, t } from "../ui/i18n.js";

const IDLE_MS = 5000; // typing ends after this long without input

export class TypingReporter {
  #send;
  #field;
  #isViewing;
  /** @type {string | null} */
  #conversation = null;
  #lastInputAt = -Infinity;
  /** @type {Activity | null} the last activity sent, null if idle */
  #lastSent = null;

  /**
   * @param {object} options
   * @param {(event: object) => boolean} options.send returns false if disconnected
   * @param {HTMLTextAreaElement} options.field the message input
   * @param {() => boolean} [options.isViewing] whether the user is viewing the conversation
   */
  constructor({ send, field, isViewing = () => false }) {
    this.#send = send;
    this.#field = field;
    this.#isViewing = isViewing;
    field.addEventListener("input", () => this.#onInput());
    field.addEventListener("blur", () => this.#stopTyping());
    field.addEventListener("keyup", () => this.#stopIfEmpty());
    field.form?.addEventListener("submit", () => setTimeout(() => this.#stopIfEmpty()));
    document.addEventListener("visibilitychange", () => this.report());
    for (const name of ["focus", "blur"]) addEventListener(name, () => this.report());
    setInterval(() => this.#resendActivity(), TYPING_REPEAT_MS);
  }

  /** @param {string | null} conversation the newly opened conversation */
  open(conversation) {
    this.#lastInputAt = -Infinity;
    this.#conversation = conversation;
    this.report();
  }

  /** Resend the activity after a reconnect. */
  connected() {
    this.#lastSent = null;
    this.report();
  }

  /** Send the activity if it has changed. */
  report() {
    const activity = this.#activity;
    const last = this.#lastSent;
    const isSame =
      activity?.conversation === last?.conversation &&
      activity?.typing === last?.typing &&
      activity?.viewing === last?.viewing;
    if (!isSame) this.#sendActivity(activity);
  }

  /** @returns {Activity | null} */
  get #activity() {
    const conversation = this.#conversation;
    if (conversation === null || document.visibilityState !== "visible") return null;
    const typing = performance.now() - this.#lastInputAt < IDLE_MS;
    const viewing = this.#isViewing();
    return typing || viewing ? { conversation, typing, viewing } : null;
  }

  /** @param {Activity | null} activity */
  #sendActivity(activity) {
    const previous = this.#lastSent?.conversation ?? "";
    const data = activity ?? { conversation: previous, typing: false, viewing: false };
    // Activity in another conversation implies leaving the previous one.
    this.#lastSent = this.#send({ key: KEY.TYPING, data }) ? activity : null;
  }

  #resendActivity() {
    const activity = this.#activity;
    if (activity === null) this.report();
    else this.#sendActivity(activity);
  }

  #onInput() {
    this.#lastInputAt = this.#field.value === "" ? -Infinity : performance.now();
    this.report();
  }

  #stopIfEmpty() {
    if (this.#field.value === "") this.#stopTyping();
  }

  #stopTyping() {
    this.#lastInputAt = -Infinity;
    this.report();
  }
}

export class TypingTracker {
  #ownUser;
  #onChanged;
  /**
   * @type {Map<string, Map<string, UserActivity & {timer: number}>>} activity by conversation and
   *   user
   */
  #activities = new Map();

  /**
   * @param {string} ownUser the current user, whose activity in other sessions is ignored
   * @param {() => void} onChanged
   */
  constructor(ownUser, onChanged) {
    this.#ownUser = ownUser;
    this.#onChanged = onChanged;
  }

  /** @param {Activity & {user: string, displayName?: string}} activity */
  onTyping({ conversation, user, displayName, typing, viewing }) {
    if (user === this.#ownUser) return;
    this.#drop(conversation, user);
    if (typing || viewing) {
      const timer = setTimeout(() => this.#expire(conversation, user), TYPING_EXPIRY_MS);
      const byUser = this.#activities.get(conversation) ?? new Map();
      byUser.set(user, { user, displayName: displayName || user, typing, timer });
      this.#activities.set(conversation, byUser);
    }
    this.#onChanged();
  }

  /**
   * Clear the indicator of a message's author until they report activity again.
   * @param {import("../client/protocol.js").Message} message
   */
  onMessage({ conversation, sender, agent }) {
    for (const { user, displayName } of this.get(conversation)) {
      if (user === sender || (agent !== null && displayName === agent)) {
        this.#expire(conversation, user);
      }
    }
  }

  /**
   * @param {string | null} conversation
   * @returns {UserActivity[]}
   */
  get(conversation) {
    return [...(this.#activities.get(conversation ?? "")?.values() ?? [])];
  }

  /**
   * @param {string} conversation
   * @param {string} user
   */
  #expire(conversation, user) {
    this.#drop(conversation, user);
    this.#onChanged();
  }

  /**
   * @param {string} conversation
   * @param {string} user
   */
  #drop(conversation, user) {
    const byUser = this.#activities.get(conversation);
    clearTimeout(byUser?.get(user)?.timer);
    byUser?.delete(user);
    if (byUser?.size === 0) this.#activities.delete(conversation);
  }
}

/**
 * Text for agents: the customer's typing first, then that of colleagues.
 * @param {UserActivity[]} activities
 * @param {string} customer
 * @returns {string} "" if no one is typing
 */
export function typingText(activities, customer) {
  const typing = activities.filter((activity) => activity.typing && activity.user !== customer);
  const parts = [];
  if (activities.some(({ user }) => user === customer)) parts.push(t("typing.customer"));
  if (typing.length > 0) parts.push(t("typing.agents", { names: formatNames(typing) }));
  return parts.join(" · ");
}

/** @param {UserActivity[]} activities */
function formatNames(activities) {
  return formatList(activities.map(({ displayName }) => displayName));
}
