/**
 * Tells what is new in the open conversation from its history, which arrives in several parts:
 * older pages, the pages after a search result, and the notes.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 * @typedef {import("./timeline.js").ExtraRow} ExtraRow
 */

import { serverNow } from "../client/clock.js";

const IN_FLIGHT_MS = 5000; // a message may be stored before the history loads, and arrive after it

export class News {
  /** @type {Map<number | string, number>} the known version, by a message's seq or a row's key */
  #versions = new Map();
  #loadedAt = Date.now();
  #loadedSeq;

  /**
   * @param {readonly Message[]} messages those that the conversation has opened with
   * @param {ExtraRow[]} rows
   */
  constructor(messages, rows) {
    this.#loadedSeq = messages.at(-1)?.seq ?? 0;
    this.take(messages, rows);
  }

  /**
   * Return the new and edited messages, and the new rows, each only once and in order of time.
   * @param {readonly Message[]} messages all that are loaded
   * @param {ExtraRow[]} rows
   * @returns {(Message | ExtraRow)[]}
   */
  take(messages, rows) {
    // The page may learn the cluster's time only after the history has loaded.
    const since = serverNow() - (Date.now() - this.#loadedAt);
    const newMessages = messages.filter(({ seq, version = 0, createTime }) => {
      const known = this.#versions.get(seq);
      this.#versions.set(seq, version);
      if (known !== undefined) return version > known;
      return seq > this.#loadedSeq && Date.parse(createTime) >= since - IN_FLIGHT_MS;
    });
    const newRows = rows.filter(({ key, date }) => !this.#versions.has(key) && +date >= since);
    for (const { key } of rows) this.#versions.set(key, 0);
    return [...newMessages, ...newRows].sort((left, right) => getTime(left) - getTime(right));
  }

  /** @param {Message | ExtraRow} item one that `take` has returned */
  isCurrent(item) {
    return !("seq" in item) || this.#versions.get(item.seq) === (item.version ?? 0);
  }
}

/** @param {Message | ExtraRow} item */
function getTime(item) {
  return "seq" in item ? Date.parse(item.createTime) : +item.date;
}
