/**
 * Asks a node for the events that the desk missed while it was disconnected. They arrive as
 * ordinary events, before the response.
 *
 * @typedef {import("../../client/protocol.js").Checkpoint} Checkpoint
 * @typedef {import("../../client/protocol.js").Replayed} Replayed
 *
 * @typedef {object} ChangedRows a replay has the newest state of a row, but not the steps to it
 * @property {string[]} withMessages
 * @property {string[]} withEntries
 * @property {string[]} added
 *
 * @typedef {Replayed & ChangedRows} Gap
 */

import { KEY } from "../../client/protocol.js";
import { SocketRequest } from "./socket-request.js";

export const MAX_HELD_ROWS = 2000;
const UNKNOWN = -1;
const SET_BACK_MS = 5000; // a node looks back further, and a smaller loss of time may be a delay

/** @param {Checkpoint} checkpoint return a value that falls if the database's clock is set back */
function getLead({ time }) {
  return time - performance.now();
}

export class Replay {
  #roster;
  /** @type {SocketRequest<Replayed>} */
  #request;
  /** @type {Checkpoint | null} */
  #checkpoint = null;
  #isRunning = false;
  #lead = -Infinity; // the highest of this connection's checkpoints; see `getLead`

  /**
   * @param {import("./roster.js").Roster} roster
   * @param {(event: object) => boolean} send
   */
  constructor(roster, send) {
    this.#roster = roster;
    this.#request = new SocketRequest(KEY.RESUME, send);
  }

  /** @param {Checkpoint} checkpoint */
  onPong(checkpoint) {
    this.#checkpoint = checkpoint;
    this.#lead = Math.max(this.#lead, getLead(checkpoint));
  }

  /** @param {Replayed} response */
  onResponse(response) {
    this.#request.onResponse(response);
  }

  disconnected() {
    // A connection's checkpoints assume that the desk has caught up.
    if (this.#isRunning) this.#checkpoint = null;
    this.#request.close();
  }

  /**
   * @param {Checkpoint} first that of the WELCOME
   * @param {boolean} hasLists whether the last full load has finished
   * @returns {Promise<Gap | null> | null} null if the desk must reload
   */
  connected(first, hasLists) {
    const lead = getLead(first);
    // A node cannot tell that a checkpoint was ahead once the corrected clock has passed it.
    const last = lead < this.#lead - SET_BACK_MS ? null : this.#checkpoint;
    this.#lead = lead;
    this.#checkpoint = first;
    const canReplay = last && hasLists && this.#roster.names.length <= MAX_HELD_ROWS;
    return canReplay ? this.#run(last) : null;
  }

  /** @param {Checkpoint} checkpoint */
  async #run({ time, settings, hintTime }) {
    const roster = this.#roster;
    const before = new Map(roster.names.map((name) => [name, roster.summary(name)]));
    const holds = Object.fromEntries(roster.names.map((name) => [name, this.#getVersions(name)]));
    this.#isRunning = true;
    this.#request.open();
    const response = await this.#request.ask({ since: time, settings, hintTime, holds });
    this.#isRunning = false;
    if (!response?.complete) return null;
    /** @param {(row?: import("./roster.js").Summary) => number} count */
    const listGrown = (count) =>
      roster.names.filter((name) => count(roster.summary(name)) > count(before.get(name)));
    return {
      ...response,
      withMessages: listGrown((row) => row?.lastSeq ?? 0),
      withEntries: listGrown((row) => row?.case?.entries ?? 0),
      added: roster.names.filter((name) => !before.has(name)),
    };
  }

  /** @param {string} name */
  #getVersions(name) {
    const roster = this.#roster;
    const { lastSeq, case: state, deskReadSeq } = roster.summary(name);
    // The customer's read mark ends a failure, and is not among the versions.
    const needsRow = roster.hasGap(name) || roster.getFailure(name) !== null;
    return [needsRow ? UNKNOWN : lastSeq, state?.version ?? UNKNOWN, deskReadSeq ?? UNKNOWN];
  }
}
