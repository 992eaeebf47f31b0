/**
 * Decides which rows of a conversation an agent must see before she answers by e-mail. No DOM.
 *
 * @typedef {import("../../client/protocol.js").Message} Message
 * @typedef {import("../../client/protocol.js").CaseEntry} CaseEntry
 * @typedef {{seq: number, entry: number, held: string[], own?: Record<string, string>}} Seen as a Send names it
 *
 * @typedef {object} Row
 * @property {string} id unique among all conversations
 * @property {"mail" | "note" | "answer" | "takeover"} kind
 * @property {string} name of the colleague; "" if it is unknown
 * @property {number} time Infinity for an answer that has not left yet
 * @property {number} [seq] of its first message
 * @property {number} [entry]
 * @property {string} [held] the name of an answer that has not left yet
 *
 * @typedef {object} Loaded What the page has of one conversation.
 * @property {Message[][]} cards in order; the text and the files of an e-mail are one card
 * @property {CaseEntry[]} entries
 * @property {{clientId: string, agent: string, msg: string}[]} held colleagues' answers that have not left yet
 * @property {{assignee: string | null, waitingSince: string | null} | null} case
 *
 * @typedef {object} Reader
 * @property {string} user
 * @property {(answer: Message) => boolean} isOwn
 * @property {number} writingSince Infinity without a draft
 */

const MAX_HELD = 20; // the node's limit
const CRC_POLYNOMIAL = 0xedb88320;

/**
 * @param {Loaded} loaded
 * @param {Reader} reader
 * @returns {Row[]} oldest first
 */
export function listRows(loaded, reader) {
  const start = Math.min(findOpenPart(loaded), reader.writingSince);
  const assignee = loaded.case?.assignee ?? null;
  const stored = [
    ...loaded.cards.flatMap(([first]) => fromMessage(first, reader) ?? []),
    ...loaded.entries.flatMap((entry) => fromEntry(entry, reader.user, assignee) ?? []),
  ];
  const recent = stored.filter(({ time }) => time >= start);
  recent.sort((left, right) => left.time - right.time);
  return [...recent, ...loaded.held.map(fromHeld)];
}

/**
 * Name the newest of everything loaded. Call this once all of `listRows` is seen.
 * @param {Loaded} loaded
 * @returns {Seen}
 */
export function nameNewest({ cards, entries, held }) {
  const seqs = cards.flat().map(({ seq }) => seq);
  const beforeGap = seqs.find((seq, index) => seqs[index + 1] !== seq + 1);
  return {
    seq: beforeGap ?? 0,
    entry: entries.reduce((newest, { id }) => Math.max(newest, id), 0),
    held: held.slice(0, MAX_HELD).map(({ clientId, msg }) => nameAnswer(clientId, msg)),
  };
}

/**
 * @param {Row} row
 * @param {Seen} seen
 */
export function isBeyond({ seq = 0, entry = 0, held }, seen) {
  return held ? !seen.held.includes(held) : seq > seen.seq || entry > seen.entry;
}

/**
 * Return the time before which everything is history: that of the first open question or, without
 * one, of the last answer or "Done".
 * @param {Loaded} loaded
 */
function findOpenPart({ cards, entries, case: state }) {
  const messages = cards.map(([first]) => first).filter(counts);
  const endings = [...messages.filter(isAnswer), ...entries.filter(({ kind }) => kind === "done")];
  const settledAt = endings.reduce((latest, one) => Math.max(latest, getTime(one)), 0);
  const question = messages.find((message) => getTime(message) > settledAt);
  // A mail that arrived while an answer was held stands above that answer, and still waits.
  const waitingSince = state?.waitingSince ? Date.parse(state.waitingSince) : Infinity;
  return Math.min(question ? getTime(question) : settledAt, waitingSince);
}

/**
 * @param {Message} message
 * @param {Reader} reader
 * @returns {Row | null}
 */
function fromMessage(message, reader) {
  if (!counts(message)) return null;
  const { id, seq, agent, clientId, msg } = message;
  const row = { seq, name: agent ?? "", time: getTime(message) };
  if (!isAnswer(message)) return { ...row, id: `mail ${id}`, kind: "mail" };
  if (reader.isOwn(message)) return null;
  // An answer keeps the id that it had while it was held.
  const held = nameAnswer(clientId ?? id, msg);
  return { ...row, id: `answer ${held}`, kind: "answer" };
}

/**
 * @param {CaseEntry} entry
 * @param {string} user
 * @param {string | null} assignee
 * @returns {Row | null}
 */
function fromEntry(entry, user, assignee) {
  const { id, kind, author, agent, to, reason, msg } = entry;
  // A note that came by e-mail has no author.
  const isByPerson = reason ? reason === "forward_answered" : author !== "" || kind === "note";
  if (!isByPerson || author === user) return null;
  const time = getTime(entry);
  const name = author ? agent : "";
  const row = { id: `entry ${id} ${time}`, entry: id, name, time }; // a restore reuses ids
  if (msg && ["note", "give", "wait"].includes(kind)) return { ...row, kind: "note" };
  if (assignee === null || assignee === user) return null;
  const isTakeover = kind === "take" ? author === assignee : kind === "give" && to === assignee;
  return isTakeover ? { ...row, kind: "takeover" } : null;
}

/**
 * @param {Loaded["held"][number]} answer
 * @returns {Row}
 */
function fromHeld({ clientId, agent, msg }) {
  const held = nameAnswer(clientId, msg);
  return { id: `answer ${held}`, kind: "answer", name: agent, time: Infinity, held };
}

/**
 * A letter keeps its id through Undo, so the CRC-32 of its text is part of the name.
 * @param {string} clientId
 * @param {string} msg
 */
function nameAnswer(clientId, msg) {
  let crc = -1;
  for (const byte of new TextEncoder().encode(msg)) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? CRC_POLYNOMIAL : 0);
  }
  return `${clientId}:${~crc >>> 0}`;
}

/** @param {Message} message */
function counts({ withdrawn, interim }) {
  return !withdrawn && !interim;
}

/** @param {Message} message */
function isAnswer({ receiver, conversation }) {
  return receiver === conversation;
}

/** @param {{createTime: string}} stored */
function getTime({ createTime }) {
  return Date.parse(createTime);
}
