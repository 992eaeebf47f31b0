/**
 * Signals about conversations. A component subscribes in its constructor to those that concern it,
 * and must not depend on the order in which listeners run.
 */

import { isolate } from "../../ui/isolate.js";

/** @template Value */
class Signal {
  /** @type {((value: Value) => Promise<void> | void)[]} */
  #listeners = [];

  /** @param {(value: Value) => Promise<void> | void} listener returns its request, if it sends one */
  subscribe(listener) {
    this.#listeners.push(listener);
  }

  /** @param {(value: Value) => void} listener one whose requests must precede the others' */
  subscribeFirst(listener) {
    this.#listeners.unshift(listener);
  }

  /** @param {Value} value */
  emit(value) {
    const results = this.#listeners.map((listener) => isolate(() => listener(value)));
    for (const result of results) if (result) requestStarted.emit(result);
  }
}

/** @type {Signal<string>} A conversation has opened, possibly in place of another one. */
export const conversationOpened = new Signal();

/** @type {Signal<void>} No conversation is open any more. */
export const conversationClosed = new Signal();

/** @type {Signal<string>} A conversation has left the lists. It may return, so drafts stay. */
export const conversationUnlisted = new Signal();

/** @type {Signal<string>} Nothing of a conversation may remain. It is unlisted next. */
export const conversationErased = new Signal();

/** @type {Signal<import("../../client/protocol.js").Message>} A message was edited or withdrawn. */
export const messageEdited = new Signal();

/** @type {Signal<void>} The lists are current again after a gap, in which any event may have been missed. */
export const listsResynced = new Signal();

/**
 * @type {Signal<import("./replay.js").Gap>} A node has replayed a gap, so no `Resource` reloads by
 *   itself. Listeners load what the replay does not cover.
 */
export const gapReplayed = new Signal();

/** @type {Signal<void>} This agent has taken back a block or "Spam". */
export const blockLifted = new Signal();

/** @type {Signal<void>} The text or the files in the message field have changed. */
export const answerChanged = new Signal();

/** @type {Signal<void>} The unsaved note was edited, shown or hidden. */
export const noteChanged = new Signal();

/** @type {Signal<void>} The editor has drawn or closed a letter. */
export const letterChanged = new Signal();

/** @type {Signal<Promise<void>>} A listener has sent a request, whose errors need reporting. */
export const requestStarted = new Signal();
