/**
 * Loads what the node adds to an e-mail, so that the agent sees it before sending.
 *
 * @typedef {object} LetterDefaults
 * @property {string} mailbox
 * @property {string} sender
 * @property {string[]} senders
 * @property {string} subject
 * @property {string} signature
 * @property {{heading: string, text: string} | null} quote
 */

import { api } from "../../../chat/session.js";
import { CoalescedLoad } from "../../../client/coalesced-load.js";
import { nullIfNotFound, rethrowUnexpected } from "../../../client/rest.js";
import { chat, delivery, render } from "../../components.js";
import { listMailboxes } from "../../mail/mail-menu.js";
import { getDraftChannel, getEnvelopes } from "../../mail/threads.js";
import { getKind, readDraft } from "./drafts.js";

/** @type {{key: string | null, queries: Record<string, any>[]}} */
let wanted = { key: null, queries: [] };
/** @type {LetterDefaults[]} */
let loaded = [];

const loader = new CoalescedLoad(async () => {
  const requested = wanted;
  const requests = wanted.queries.map((query) =>
    nullIfNotFound(api.get("/api/letter-defaults", { query })),
  );
  const responses = await Promise.all(requests);
  if (requested === wanted) loaded = responses.flatMap((response) => response?.data ?? []);
  render();
});

/**
 * @param {string | null} key the open draft
 * @returns {LetterDefaults[]} one per mailbox that can send it; empty until loaded
 */
export function followDefaults(key) {
  const next = { key, queries: key === null ? [] : listQueries(key) };
  if (JSON.stringify(next) === JSON.stringify(wanted)) return loaded;
  if (key !== wanted.key || getKind(key ?? "") === "forward") loaded = []; // it may be another mail's
  wanted = next;
  loader.request().catch(rethrowUnexpected);
  return loaded;
}

/** @param {string} key return the e-mail that this draft forwards, once it is loaded */
export function findForwarded(key) {
  const { forward, forwardSeq } = readDraft(key);
  const sent = delivery.findSent(forwardSeq)?.seqs;
  const messages = chat.messages.filter(
    ({ seq }) => sent?.includes(seq) ?? getEnvelopes().find(seq)?.id === forward,
  );
  if (messages.length === 0) return undefined;
  const mail = sent ? { seq: sent[0] } : getEnvelopes().find(messages[0].seq);
  if (!mail || mail.seq < messages[0].seq) return undefined;
  return { seq: mail.seq, files: messages.flatMap(({ file }) => file ?? []) };
}

/** @param {string} key */
function listQueries(key) {
  const [conversation, channel] = [chat.name, getDraftChannel()];
  if (getKind(key) === "new") return listMailboxes().map(({ id }) => ({ mailbox: id }));
  if (getKind(key) === "forward") {
    const seq = findForwarded(key)?.seq;
    return seq ? [{ conversation, seq }] : [];
  }
  return channel && channel.status !== "off"
    ? [{ conversation, replyRoute: channel.replyRoute }]
    : [];
}
