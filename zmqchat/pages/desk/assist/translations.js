/**
 * Translates the customer's messages while their conversation is open. Nothing is stored.
 *
 * @typedef {import("../../chat/bubble.js").Entry} Entry
 * @typedef {import("../../client/protocol.js").Message} Message
 * @typedef {import("./translation-view.js").Translation} Translation
 */

import { getCaption } from "../../chat/attachment.js";
import { desk } from "../../chat/session.js";
import { shorten } from "../../chat/spoken-rows.js";
import { nullIfNotFound } from "../../client/rest.js";
import { getConnected, onConnectedChange } from "../../shell/connected.js";
import { announce } from "../../ui/announcer.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { chat, renderWithThread } from "../components.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";
import { askModel, Task } from "./request.js";
import { drawTranslation } from "./translation-view.js";

const MAX_AUTOMATIC = 10; // each earlier message has a button

/** An edit, or another language of the desk, needs a new translation. */
const getKey = (/** @type {Message} */ { id, version = 0 }) =>
  [id, version, currentLanguage()].join();

/** @param {Message} message return whether it has a text from the customer */
function isWritten(message) {
  return message.sender !== desk && !message.withdrawn && Boolean(getCaption(message));
}

class Translations {
  /** Whether new messages are translated. Cancelling and failures turn this off. */
  isOn = false;
  #task = new Task();
  /** @type {Message[]} the customer's texts in the thread, newest first */
  #written = [];
  /** @type {Map<string, Translation | null>} by `getKey`; null if the node found no text */
  #results = new Map();
  /** @type {Map<string, boolean>} by id, whether the agent has chosen to show or to hide it */
  #choices = new Map();
  /** @type {Set<string>} ids that go last, so that one that always fails blocks no other */
  #unfinished = new Set();
  #firstSpokenSeq = 0; // earlier messages are history, and their translations are silent

  constructor() {
    conversationOpened.subscribe(() => this.#reset());
    conversationClosed.subscribe(() => this.#reset());
    onConnectedChange(() => this.isOn && !getConnected("assist") && this.toggle());
  }

  get isAvailable() {
    return this.#written.length > 0 || chat.messages.some(isWritten);
  }

  /** The language of the customer's newest translated message, as the model named it. */
  get language() {
    return this.#listResults(this.#written).find(({ language }) => language)?.language ?? null;
  }

  toggle() {
    this.isOn = !this.isOn;
    this.#firstSpokenSeq = chat.messages.filter(isWritten).at(-1)?.seq ?? 0;
    this.#task.cancel();
    renderWithThread();
  }

  /**
   * Add the translations to the thread, and request the missing ones.
   * @param {Entry[]} entries of the thread; changed in place
   * @param {Map<Entry, Message[]>} [fromDuplicates] the messages of other conversations' entries
   */
  follow(entries, fromDuplicates) {
    const own = new Map(chat.messages.map((message) => [message.seq, message]));
    const listParts = (/** @type {Entry} */ entry) => {
      const seqs = entry.seqs ?? [entry.seq];
      const messages = fromDuplicates?.get(entry) ?? seqs.flatMap((seq) => own.get(seq) ?? []);
      return messages.filter(isWritten);
    };
    this.#written = entries.flatMap(listParts).reverse();
    if (this.isOn && !this.#task.isRunning && this.#findNext()) this.#run();
    if (this.#results.size === 0) return;
    const pending = new Set(this.isOn ? this.#listPending() : []);
    for (const entry of entries) {
      const parts = listParts(entry);
      const isHidden = parts.some(({ id }) => this.#choices.get(id) === false);
      const isMissing = parts.some((one) => !this.#results.has(getKey(one)) && !pending.has(one));
      const view = {
        parts: isHidden || isMissing ? [] : this.#listResults(parts),
        isOffered: isMissing ? this.isOn : isHidden,
        onChoose: (/** @type {boolean} */ isShown) => this.#choose(parts, isShown),
      };
      entry.decorate = (item) => drawTranslation(item, view);
    }
  }

  /**
   * @param {Message[]} messages
   * @param {boolean} isShown
   */
  #choose(messages, isShown) {
    for (const { id } of messages) this.#choices.set(id, isShown);
    renderWithThread();
  }

  /** @param {Message[]} messages */
  #listResults(messages) {
    return messages.flatMap((message) => this.#results.get(getKey(message)) ?? []);
  }

  #listPending() {
    return this.#written
      .filter(({ id }, index) => this.#choices.get(id) ?? index < MAX_AUTOMATIC)
      .filter((message) => !this.#results.has(getKey(message)));
  }

  #findNext() {
    const pending = this.#listPending();
    return pending.find(({ id }) => !this.#unfinished.has(id)) ?? pending.at(0);
  }

  #run() {
    this.#task.run(
      "assist.translating",
      (signal) => this.#translatePending(signal),
      () => this.#stop(),
    );
  }

  /** @param {AbortSignal} signal */
  async #translatePending(signal) {
    this.isOn = true; // again, after "Try again"
    try {
      for (let next = this.#findNext(); next && !signal.aborted; next = this.#findNext()) {
        await this.#translate(next, signal);
      }
    } catch (error) {
      if (!signal.aborted) this.#stop();
      throw error;
    }
  }

  /**
   * @param {Message} message
   * @param {AbortSignal} signal
   */
  async #translate(message, signal) {
    const { id, conversation, seq } = message;
    const key = getKey(message);
    const body = { seq, language: currentLanguage() };
    this.#unfinished.add(id);
    const result = await nullIfNotFound(askModel(conversation, "translation", body, signal));
    if (signal.aborted) return;
    this.#unfinished.delete(id);
    this.#results.set(key, result);
    const isSpoken =
      this.#choices.get(id) ?? (conversation === chat.name && seq >= this.#firstSpokenSeq);
    if (result && isSpoken)
      announce(`${t("translation.title")}: ${shorten(result.text)}`, { key, conversation });
    renderWithThread();
  }

  #stop() {
    this.isOn = false;
    renderWithThread();
  }

  #reset() {
    this.isOn = false;
    this.#written = [];
    for (const state of [this.#results, this.#choices, this.#unfinished]) state.clear();
  }
}

export const translations = new Translations();
