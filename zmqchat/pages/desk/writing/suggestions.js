/**
 * The line of suggested replies above the composer. It also reports which replies were sent, so
 * that suggestions improve. Failures are not shown: the desk works without suggestions.
 *
 * @typedef {import("../../client/protocol.js").Message} Message
 * @typedef {{name: string, title: string, text: string, language: string, seq: number}} Suggestion
 */

import { rethrowUnexpected } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { fetchReplies } from "../../shell/replies/library.js";
import { button } from "../../shell/forms/parts.js";
import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { fold } from "../../ui/search-text.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";

const DELAY_MS = 150; // no requests for conversations that the agent only passes through
const NO_REPLIES_MS = 60_000; // how long an empty list of replies is trusted
const MIN_SHARED = 0.5;

export class Suggestions {
  /** @type {Suggestion[]} */
  all = [];
  #api;
  #onChoose;
  /** @type {Message | undefined} the customer's message that the suggestions answer */
  #question;
  #state = "";
  /** @type {Resource<Suggestion[]>} */
  #suggested = new Resource(
    (conversation) => this.#fetch(conversation),
    () => this.#show(this.#suggested.data ?? []),
  );
  /** @type {number | undefined} */
  #timer;
  #hasReplies = false;
  #checkedAt = -Infinity;
  #chosen = -1;
  /** @type {Map<string, Map<string, {text: string, seq?: number}>>} by conversation and reply */
  #inserted = new Map();

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {{onChoose: (suggestion: Suggestion) => void, onDismissed: () => void}} listeners
   */
  constructor(api, { onChoose, onDismissed }) {
    this.#api = api;
    this.#onChoose = onChoose;
    // A blur would close the list of replies, and move this line from under the pointer.
    byId("suggested", HTMLElement).addEventListener("mousedown", (event) => event.preventDefault());
    byId("suggested-none", HTMLElement).addEventListener("click", () => {
      if (this.#question) this.#report(this.#question.conversation, { act: "none", seq: this.all[0]?.seq });
      this.#suggested.close();
      this.#show([]);
      onDismissed();
    });
    conversationOpened.subscribe(() => this.follow([]));
    conversationClosed.subscribe(() => this.follow([]));
  }

  /** @param {readonly Message[]} messages those of the open conversation */
  follow(messages) {
    const standing = messages.filter(({ withdrawn }) => !withdrawn);
    const question = standing.filter(({ sender, conversation }) => sender === conversation).at(-1);
    // The server decides whether a later message answers the question; an automatic one does not.
    const state = JSON.stringify([question?.id, question?.msg, standing.at(-1)?.id]);
    if (state === this.#state) return;
    [this.#state, this.#question] = [state, question];
    this.#suggested.close();
    this.#show([]);
    this.#loadSoon();
  }

  onRepliesEdited() {
    this.#checkedAt = -Infinity;
    this.#loadSoon();
  }

  /** Insert the first suggestion, and on each further call the next one. */
  chooseNext() {
    this.#choose((this.#chosen + 1) % this.all.length);
  }

  /**
   * @param {string} conversation
   * @param {string} name the reply that was put into the composer
   * @param {string} text
   * @param {string} [replaced] the reply that it has replaced there
   */
  onInserted(conversation, name, text, replaced = "") {
    const replies = this.#inserted.get(conversation) ?? new Map();
    replies.delete(replaced);
    this.#inserted.set(conversation, replies.set(name, { text, seq: this.all[0]?.seq }));
  }

  /** @param {Message} answer sent from this page */
  onSent({ conversation, msg }) {
    for (const [name, { text, seq }] of this.#inserted.get(conversation) ?? []) {
      if (isMadeFrom(msg, text)) this.#report(conversation, { act: "used", name, seq });
    }
    this.#inserted.delete(conversation);
  }

  #loadSoon() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#suggested.open(this.#question?.conversation ?? null), DELAY_MS);
  }

  /** @param {string} user */
  async #fetch(user) {
    if (!this.#hasReplies && performance.now() - this.#checkedAt > NO_REPLIES_MS) {
      this.#hasReplies = (await fetchReplies(this.#api)).length > 0;
      this.#checkedAt = performance.now();
    }
    if (!this.#hasReplies) return [];
    return (await this.#api.get("/api/conversations/{user}/suggestions", { params: { user } })).data;
  }

  /** @param {Suggestion[]} suggestions */
  #show(suggestions) {
    [this.all, this.#chosen] = [suggestions, -1];
    const buttons = suggestions.map(({ title }, index) =>
      Object.assign(button(title, () => this.#choose(index), "quiet"), { dir: "auto" }),
    );
    byId("suggested-replies", HTMLElement).replaceChildren(...buttons);
    byId("suggested-none", HTMLElement).title = t("suggested.none");
    byId("suggested", HTMLElement).hidden = buttons.length === 0;
  }

  /** @param {number} index */
  #choose(index) {
    this.#chosen = index;
    this.#onChoose(this.all[index]);
  }

  /**
   * @param {string} conversation
   * @param {ApiSchemas["SuggestionFeedback"]} body
   */
  #report(conversation, body) {
    this.#api.changes.send("/api/conversations/{user}/suggestions", { params: { user: conversation }, body, repeat: "never", isBackground: true })
      .catch(rethrowUnexpected);
  }
}

/**
 * Whether an answer still resembles the reply, which the agent may have shortened, extended or
 * deleted. It compares runs of characters, since not every script separates words.
 * @param {string} answer
 * @param {string} reply
 */
function isMadeFrom(answer, reply) {
  const [shorter, longer] = [fold(answer), fold(reply)].sort((left, right) => left.length - right.length);
  const runs = shorter.match(/.{1,6}/gsu) ?? [];
  return runs.filter((run) => longer.includes(run)).length > runs.length * MIN_SHARED;
}
