/**
 * One letter as this tab shows it: a pending change if there is one, and otherwise the node's record.
 *
 * @typedef {import("./content.js").LetterContent} LetterContent
 * @typedef {import("./requests.js").Change} Change
 * @typedef {import("./requests.js").LetterRecord} LetterRecord
 * @typedef {"blank" | "local" | "saved" | "sending" | "held" | "undoing"} LetterStatus
 *
 * @typedef {object} Letter
 * @property {string} id
 * @property {LetterContent} content the same object until it changes
 * @property {LetterStatus} status
 * @property {number} startedAt
 * @property {number | null} expiresAt
 * @property {number | null} dueAt
 * @property {boolean} isLater whether the agent chose its time
 * @property {import("../../../client/rest.js").Refused | null} error of the last save or Send
 */

import { guessDefaults, isBlank, isSame } from "./content.js";
import { continueAs, continueOwn } from "./versions.js";

export class Entry {
  /** @type {Change | null} */
  change = null;
  /** @type {LetterRecord | null} */
  record = null;
  /** @type {Letter["error"]} */
  error = null;
  /** When the agent last typed in this letter in this tab. */
  typedAt = -Infinity;
  /** When typing stops delaying the save. */
  saveBy = Infinity;
  /** Whether the node may have a version that is not shown. */
  isStale = false;
  /** Whether its message has appeared, which may be long before the response to Send. */
  hasLeft = false;
  #ownVersion = "";

  /**
   * @param {string} id
   * @param {LetterContent} content
   * @param {number} startedAt
   */
  constructor(id, content, startedAt) {
    this.id = id;
    this.content = content;
    this.startedAt = startedAt;
    this.defaults = guessDefaults(content);
  }

  /** "" until it is stored somewhere. */
  get version() {
    return (this.change ?? this.record)?.version ?? "";
  }

  get isBlank() {
    return isBlank(this.content, this.defaults);
  }

  /** Only the tab that made a version knows which of its values are defaults. */
  get isEmptied() {
    return this.isBlank && this.version === this.#ownVersion;
  }

  /** @returns {Letter | null} null while it is being discarded, or once it has left */
  get letter() {
    const { id, content, startedAt, error, change, record } = this;
    if (change?.act === "discard") return null;
    if (this.hasLeft && (change?.act === "send" || this.#status === "held")) return null;
    const times = { startedAt, expiresAt: record?.expiresAt ?? null, dueAt: record?.dueAt ?? null };
    const isLater = Boolean((change?.queued ?? change)?.options?.deliverAt ?? record?.later);
    return { id, content, status: this.#status, ...times, isLater, error };
  }

  /** @returns {LetterStatus} */
  get #status() {
    if (this.change?.act === "send" || this.change?.queued) return "sending";
    if (this.change?.act === "undo") return "undoing";
    if (this.change) return "local";
    if (!this.record) return "blank";
    return this.record.state === "held" ? "held" : "saved";
  }

  /**
   * Make the shown content the next version.
   * @param {Pick<Change, "act"> & Partial<Change>} fields
   * @param {() => string} newId
   */
  advance(fields, newId) {
    const { id, content, startedAt, version } = this;
    const parent = { version, replaces: this.change?.replaces ?? [] };
    const isOwn = version !== "" && version === this.#ownVersion;
    const lineage = isOwn ? continueOwn(parent) : continueAs(parent, newId());
    this.#ownVersion = lineage.version;
    this.change = { id, content, startedAt, ...lineage, ...fields };
    return this.change;
  }

  /** @param {Change} change from another tab, so the agent has stopped typing in this one */
  showChange(change) {
    this.change = change;
    this.typedAt = -Infinity;
    this.showContent(change.edited ?? change.content);
  }

  /** @param {LetterRecord} record */
  showRecord(record) {
    const isCurrent = record.version === this.version;
    // Without access to the conversation, the node removes its text from the same version.
    const isStripped = record.content?.forwardedText === "" && Boolean(this.content.forwardedText);
    // The node masks card numbers, which must not move the cursor of the agent who typed them.
    if (record.content && (!isCurrent || isStripped)) this.showContent(record.content);
    // The reason for a refused Send outlasts the save that follows it.
    if (!isCurrent || (this.change && !this.change.sentAs)) this.error = null;
    this.change = null;
    this.record = record;
    this.saveBy = Infinity;
    this.isStale = false;
  }

  /** @param {LetterContent} content return whether it differs */
  showContent(content) {
    if (isSame(content, this.content)) return false;
    this.content = content;
    return true;
  }
}
