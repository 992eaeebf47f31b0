/**
 * The case entries (actions and notes) of the open conversation. Entries are loaded with the
 * conversation, updated by events, and reloaded if an event was missed.
 *
 * The entry kinds include "give" (assigned), "give_back" (unassigned), and "good" and "bad"
 * (ratings).
 *
 * @typedef {import("../../net/api.js").Api} Api
 * @typedef {import("../../client/protocol.js").CaseEntry} CaseEntry
 * @typedef {import("../../client/protocol.js").CaseChange} CaseChange
 * @typedef {import("../../chat/timeline.js").ExtraRow} ExtraRow
 *
 * @typedef {object} NameLookup
 * @property {(user: string) => string} agent a function that returns a colleague's display name
 * @property {(id: string) => string} team a function that returns a team's name
 */

import { staffName } from "../../shell/staff-name.js";
import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { t } from "../../ui/i18n.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";

/** @type {Readonly<Record<CaseEntry["kind"], (names: {agent: string, name: string}) => string>>} */
const LABELS = Object.freeze({
  take: (names) => t("entry.take", names),
  give: (names) => t("entry.give", names),
  give_back: (names) => t("entry.give_back", names),
  done: (names) => t("entry.done", names),
  reopen: (names) => t("entry.reopen", names),
  wait: (names) => t("entry.wait", names),
  block: (names) => t("entry.block", names),
  unblock: (names) => t("entry.unblock", names),
  urgent: (names) => t("entry.urgent", names),
  not_urgent: (names) => t("entry.not_urgent", names),
  note: () => t("note.for_colleagues"),
  good: (names) => t("entry.good", names),
  bad: (names) => t("entry.bad", names),
});

/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key>>} by reason */
const AUTO_ASSIGN_LABELS = Object.freeze({
  known_agent: "entry.auto_known_agent",
  same_contact: "entry.auto_same_contact",
  agent_left: "entry.auto_agent_left",
  no_response: "entry.auto_no_response",
});

/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key>>} */
const REASON_LABELS = Object.freeze({
  snoozed: "entry.snoozed",
  unsnoozed: "entry.unsnoozed",
  snooze_ended: "entry.snooze_ended",
  edited: "entry.edited",
  withdrawn: "entry.withdrawn",
  undelivered: "entry.undelivered",
  unread: "entry.unread",
  unconfirmed: "entry.unconfirmed",
  not_changed: "entry.not_changed",
  cancelled: "entry.cancelled",
  not_sent: "entry.not_sent",
  held: "entry.held",
  maybe_sent: "entry.maybe_sent",
  maybe_cancelled: "entry.maybe_cancelled",
  no_answer_needed: "entry.no_answer_needed",
  inactive: "entry.inactive",
  thanks: "entry.thanks",
  offered: "entry.offered",
  helped: "entry.helped",
  handover: "entry.handover",
  solved: "entry.solved",
  signed_in: "entry.signed_in",
  spam: "entry.spam",
  duplicate: "entry.duplicate",
  has_duplicate: "entry.has_duplicate",
  duplicate_undone: "entry.duplicate_undone",
  continued: "entry.continued",
  continues: "entry.continues",
  redirected: "entry.redirected",
  redirected_from: "entry.redirected_from",
  forwarded: "entry.forwarded",
  forwarded_from: "entry.forwarded_from",
  forward_answered: "entry.forward_answered",
  forward_failed: "entry.forward_failed",
  separate_reply: "entry.separate_reply",
  replies_to: "entry.replies_to",
  copy_failed: "entry.copy_failed",
});

const FIRST_DIVIDER = Object.freeze({ kind: "topic", afterSeq: 0 });

/** @param {CaseEntry} entry */
function isNote({ kind, msg, reason }) {
  if (reason === "offered" || reason === "helped") return false;
  return msg !== "" && ["note", "give", "wait"].includes(kind);
}

/**
 * @param {CaseEntry} entry
 * @param {NameLookup} getName
 */
function entryText({ kind, author, agent, to, team, reason }, getName) {
  const by = reason === "handover" ? getName.agent(author) : staffName(agent); // with the mark of a bot
  const names = { agent: by, name: getName.agent(to ?? ""), team: team ? getName.team(team) : "" };
  if (reason && reason in REASON_LABELS) return t(REASON_LABELS[reason], names);
  if (reason && (kind === "give" || kind === "give_back")) {
    return t(to ? (AUTO_ASSIGN_LABELS[reason] ?? "entry.auto") : "entry.auto_released", names);
  }
  if (team) return t(to ? "entry.give_both" : "entry.give_team", names);
  if (team === "" && !to) return t("entry.no_team", names);
  return LABELS[kind](names);
}

/**
 * Order imported rows by their place among the messages, and later ones by time.
 * @param {ExtraRow} left
 * @param {ExtraRow} right
 */
function compareRows(left, right) {
  const getPlace = (/** @type {ExtraRow} */ { afterSeq, kind }) =>
    afterSeq === undefined ? Number.MAX_SAFE_INTEGER : afterSeq + (kind === "topic" ? 0.5 : 0);
  return getPlace(left) - getPlace(right) || +left.date - +right.date;
}

export class CaseEntries {
  #user;
  #api;
  #getName;
  #onChanged;
  #onNotFound;
  #count = 0; // the number of entries according to the case, including purged ones
  /** @type {import("../../client/protocol.js").Case | null} loaded with the entries */
  case = null;
  /** @type {ExtraRow[]} the dividers between topics; closing the case ends a topic */
  topicRows = [];
  /** @type {(rows: ExtraRow[]) => ExtraRow[]} adds links to other conversations, and absence notes */
  extendRows = (rows) => rows;
  /** @type {CaseEntry[]} */
  #entries = [];
  /** @type {CaseChange[]} those since the last load began, which its response may lack */
  #recentChanges = [];
  #resource = new Resource(
    (/** @type {string} */ name) => this.#load(name),
    () => this.#showLoaded(),
  );

  /**
   * @param {string} user the signed-in agent's account
   * @param {Api} api
   * @param {NameLookup} getName
   * @param {() => void} onChanged
   * @param {(conversation: string) => void} onNotFound called if the agent has no access
   */
  constructor(user, api, getName, onChanged, onNotFound) {
    this.#user = user;
    this.#api = api;
    this.#getName = getName;
    this.#onChanged = onChanged;
    this.#onNotFound = onNotFound;
    conversationOpened.subscribe((name) => this.open(name));
    conversationClosed.subscribe(() => this.open(null));
  }

  /** @param {string | null} name the open conversation's name */
  open(name) {
    if (name === this.#resource.key) return this.#resource.refresh();
    this.case = null;
    this.#count = 0;
    this.#entries = [];
    this.topicRows = [];
    return this.#resource.open(name);
  }

  get state() {
    return this.#resource.state;
  }

  /** False once the node has said that the read log is off. */
  get mayBeLogged() {
    return this.#resource.data?.readLogEnabled !== false;
  }

  get error() {
    return this.#resource.error;
  }

  /** @param {CaseChange} change */
  async onCaseChange(change) {
    const { conversation, case: updated, entry } = change;
    if (conversation !== this.#resource.key) return;
    this.#recentChanges.push(change);
    if (updated.version > (this.case?.version ?? -1)) this.case = updated;
    const loaded = this.#entries;
    const existing = entry && loaded.find(({ id }) => id === entry.id);
    // A changed rating keeps its id, but the case counts it as a new entry.
    if (entry && (existing?.kind !== entry.kind || existing.msg !== entry.msg)) {
      this.#count += 1;
      const others = loaded.filter((other) => other !== existing);
      this.#entries = [...others, entry].sort((left, right) => left.id - right.id);
      this.#onChanged();
    }
    if (updated.entries > this.#count) await this.#resource.refresh();
  }

  get all() {
    return this.#entries;
  }

  /** Whether the case was last closed as spam. */
  get isSpam() {
    return this.#entries.filter(({ kind }) => kind === "done" || kind === "block").pop()?.reason === "spam";
  }

  /**
   * A second topic begins only when the customer writes after a closing.
   * @param {readonly import("../../client/protocol.js").Message[]} messages
   */
  mayHaveSeveralTopics(messages) {
    const closings = this.#entries.filter(({ kind }) => kind === "done" || kind === "block");
    if (closings.length === 0) return false;
    if (closings.length > 1 || this.case?.status !== "done") return true;
    return messages.some(({ sender, createTime }) => sender === this.#resource.key && createTime >= closings[0].createTime);
  }

  /** @returns {string} the time of the last "Done"; "" if an agent has reopened the case since */
  get closedAt() {
    const kinds = ["done", "block", "reopen", "wait", "urgent"];
    const last = this.#entries.filter(({ kind }) => kinds.includes(kind)).pop();
    return last?.kind === "done" ? last.createTime : "";
  }

  /**
   * Whether the visitor has lost this chat by signing in, and has not written in it since.
   * @param {readonly import("../../client/protocol.js").Message[]} messages
   */
  hasSignedIn(messages) {
    const entry = this.#entries.filter(({ reason }) => reason === "signed_in").pop();
    if (entry === undefined) return false;
    return !messages.some(({ sender, createTime }) => sender === this.#resource.key && createTime > entry.createTime);
  }

  /** @returns {ExtraRow[]} the entries as thread rows, oldest first */
  get extraRows() {
    const rows = this.#entries.map((entry) => ({
      key: `entry ${entry.id}`,
      kind: /** @type {"note" | "act"} */ (isNote(entry) ? "note" : "act"),
      isOwn: entry.author === this.#user && !entry.byProgram && entry.reason !== "undelivered",
      author: entry.kind === "note" && !REASON_LABELS[entry.reason ?? ""] ? staffName(entry.agent) : "",
      title: entryText(entry, this.#getName),
      text: entry.msg,
      date: new Date(entry.createTime),
      afterSeq: entry.afterSeq,
      ...(entry.reason === "continues" && FIRST_DIVIDER),
    }));
    return [...this.extendRows(rows), ...this.topicRows].sort(compareRows);
  }

  /** @param {number} seq the last message of a closed topic */
  isImported(seq) {
    return this.#entries.some(({ afterSeq = -1 }) => afterSeq >= seq);
  }

  /** @param {string} user */
  #load(user) {
    this.#recentChanges = [];
    return nullIfNotFound(this.#api.get("/api/conversations/{user}/entries", { params: { user } }));
  }

  #showLoaded() {
    const { key, data: result, error } = this.#resource;
    if (error || result === undefined) return this.#onChanged();
    if (result === null) return this.#onNotFound(key ?? "");
    this.#entries = /** @type {CaseEntry[]} */ (result.data);
    this.case = result.case;
    this.#count = result.case?.entries ?? 0;
    for (const change of this.#recentChanges.splice(0)) {
      if (change.case.version >= (result.case?.version ?? 0)) this.onCaseChange(change);
    }
    this.#onChanged();
  }
}
