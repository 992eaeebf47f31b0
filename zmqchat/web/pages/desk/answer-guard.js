/**
 * Prevents duplicate answers. If a colleague answers while this agent has a draft, the first
 * attempt to send shows that answer instead.
 *
 * @typedef {import("../net/protocol.js").Message} Message
 */

import { byId, make, truncate } from "../ui/dom.js";
import { t } from "../i18n.js";

const MAX_QUOTE_CHARS = 200;

export class AnswerGuard {
  #hasDraft;
  #notice = byId("answered-first", HTMLElement);
  /** @type {Set<string>} client ids sent from this page; display names are not unique */
  #ownIds = new Set();
  /** @type {Map<string, Message>} answers to show before sending, by conversation */
  #answers = new Map();

  /** @param {(conversation: string) => boolean} hasDraft */
  constructor(hasDraft) {
    this.#hasDraft = hasDraft;
  }

  /** @param {{clientId?: string}} [data] the data of an outgoing event */
  onSending(data) {
    if (data?.clientId) this.#ownIds.add(data.clientId);
  }

  /** @param {Message} message */
  onMessage(message) {
    const { conversation, receiver, clientId } = message;
    const isByColleague = receiver === conversation && !this.#ownIds.has(clientId ?? "");
    if (isByColleague && this.#hasDraft(conversation)) this.#answers.set(conversation, message);
  }

  /** @param {string | null} conversation */
  maySend(conversation) {
    const answer = this.#answers.get(conversation ?? "");
    this.reset(conversation);
    if (answer === undefined) return true;
    const { agent, sender, msg } = answer;
    const name = agent && agent !== sender ? agent : t("composer.colleague");
    const quote = truncate(msg, MAX_QUOTE_CHARS);
    this.#notice.append(
      make("b", "", t("composer.answered_first", { name })),
      make("bdi", "", quote === msg ? quote : `${quote}…`),
      t("composer.send_anyway"),
    );
    return false;
  }

  /** @param {string | null} conversation a conversation whose draft is gone */
  reset(conversation) {
    this.#answers.delete(conversation ?? "");
    this.#notice.replaceChildren();
  }
}
