/**
 * Typing and viewing indicators (key 7).
 *
 * `Telling` sends this page's activity on every change and repeats it every few seconds. `Hints`
 * tracks the activity of other users and expires it unless it is repeated, since their node or
 * network may have failed.
 *
 * @typedef {object} Hint A user's activity in a conversation.
 * @property {string} user
 * @property {string} shownName
 * @property {boolean} typing false if only viewing
 *
 * @typedef {{conversation: string, typing: boolean, viewing: boolean}} Doing
 */

import { KEY } from "../net/protocol.js";

const REPEAT_MS = 4000;
const FORGET_MS = 6000;
const PAUSE_MS = 5000; // typing ends after this long without input

export class Telling {
  #send;
  #field;
  #isViewing;
  /** @type {string | null} */
  #conversation = null;
  #typedAt = -Infinity;
  /** @type {Doing | null} the last activity sent, null if idle */
  #told = null;

  /**
   * @param {object} parts
   * @param {(event: object) => boolean} parts.send false if there is no connection
   * @param {HTMLTextAreaElement} parts.field where messages are written
   * @param {() => boolean} [parts.isViewing] whether the user is viewing the conversation
   */
  constructor({ send, field, isViewing = () => false }) {
    this.#send = send;
    this.#field = field;
    this.#isViewing = isViewing;
    field.addEventListener("input", () => this.#typed());
    field.addEventListener("blur", () => this.#stopTyping());
    field.addEventListener("keyup", () => this.#emptied());
    field.form?.addEventListener("submit", () => setTimeout(() => this.#emptied()));
    document.addEventListener("visibilitychange", () => this.tell());
    for (const name of ["focus", "blur"]) addEventListener(name, () => this.tell());
    setInterval(() => this.#repeat(), REPEAT_MS);
  }

  /** @param {string | null} conversation the newly opened conversation */
  open(conversation) {
    this.#typedAt = -Infinity;
    this.#conversation = conversation;
    this.tell();
  }

  /** Resend the activity, which the new session does not know yet. */
  connected() {
    this.#told = null;
    this.tell();
  }

  /** Send the activity if it has changed. */
  tell() {
    const doing = this.#doing;
    const told = this.#told;
    const isSame =
      doing?.conversation === told?.conversation &&
      doing?.typing === told?.typing &&
      doing?.viewing === told?.viewing;
    if (!isSame) this.#say(doing);
  }

  /** @returns {Doing | null} */
  get #doing() {
    const conversation = this.#conversation;
    if (conversation === null || document.visibilityState !== "visible") return null;
    const typing = performance.now() - this.#typedAt < PAUSE_MS;
    const viewing = this.#isViewing();
    return typing || viewing ? { conversation, typing, viewing } : null;
  }

  /** @param {Doing | null} doing */
  #say(doing) {
    const left = this.#told?.conversation ?? "";
    const data = doing ?? { conversation: left, typing: false, viewing: false };
    // Activity in another conversation implies leaving the previous one.
    this.#told = this.#send({ key: KEY.TYPING, data }) ? doing : null;
  }

  #repeat() {
    const doing = this.#doing;
    if (doing === null) this.tell();
    else this.#say(doing);
  }

  #typed() {
    this.#typedAt = this.#field.value === "" ? -Infinity : performance.now();
    this.tell();
  }

  #emptied() {
    if (this.#field.value === "") this.#stopTyping();
  }

  #stopTyping() {
    this.#typedAt = -Infinity;
    this.tell();
  }
}

export class Hints {
  #own;
  #changed;
  /** @type {Map<string, Map<string, Hint & {timer: number}>>} by conversation, and by user */
  #hints = new Map();

  /**
   * @param {string} own the current user, whose activity in other sessions is ignored
   * @param {() => void} changed
   */
  constructor(own, changed) {
    this.#own = own;
    this.#changed = changed;
  }

  /** @param {Doing & {user: string, displayName?: string}} doing */
  told({ conversation, user, displayName, typing, viewing }) {
    if (user === this.#own) return;
    this.#drop(conversation, user);
    if (typing || viewing) {
      const timer = setTimeout(() => this.#end(conversation, user), FORGET_MS);
      const hints = this.#hints.get(conversation) ?? new Map();
      hints.set(user, { user, shownName: displayName || user, typing, timer });
      this.#hints.set(conversation, hints);
    }
    this.#changed();
  }

  /**
   * Clear the indicator of a message's author until they report activity again.
   * @param {import("../net/protocol.js").Message} message
   */
  written({ conversation, sender, agent }) {
    for (const { user, shownName } of this.of(conversation)) {
      if (user === sender || (agent !== null && shownName === agent)) this.#end(conversation, user);
    }
  }

  /**
   * @param {string | null} conversation
   * @returns {Hint[]}
   */
  of(conversation) {
    return [...(this.#hints.get(conversation ?? "")?.values() ?? [])];
  }

  /**
   * @param {string} conversation
   * @param {string} user
   */
  #end(conversation, user) {
    this.#drop(conversation, user);
    this.#changed();
  }

  /**
   * @param {string} conversation
   * @param {string} user
   */
  #drop(conversation, user) {
    const hints = this.#hints.get(conversation);
    clearTimeout(hints?.get(user)?.timer);
    hints?.delete(user);
    if (hints?.size === 0) this.#hints.delete(conversation);
  }
}
