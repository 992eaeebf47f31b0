/**
 * "Undo" for a case action, whether it applied to one conversation or to many.
 *
 * The node refuses to reverse an action after a colleague's decision, but a message is no conflict
 * for it. So the page decides what a newer message prevents, before it sends the first request.
 *
 * @typedef {import("./case-requests.js").Action} Action
 * @typedef {import("./case-requests.js").CaseSnapshot} CaseSnapshot
 * @typedef {import("../../client/protocol.js").Case} Case
 */

import { serverNow } from "../../client/clock.js";

/** @type {Readonly<Record<string, string>>} */
export const UNDO_ACTIONS = Object.freeze({ done: "reopen", snooze: "unsnooze" });

const MIN_SNOOZE_MS = 3000; // the node refuses a time that has passed when the request arrives

export class CaseUndo {
  #requests;
  #roster;

  /**
   * @param {import("./case-requests.js").CaseRequests} requests
   * @param {import("./roster.js").Roster} roster
   */
  constructor(requests, roster) {
    this.#requests = requests;
    this.#roster = roster;
  }

  /**
   * Reverse an action, and return whether that was still allowed. After a newer message, only a
   * closing action is reversed: the message has ended the snooze, or the new assignee is answering.
   * @param {CaseSnapshot} target as it was sent with the action
   * @param {Action} action
   * @param {Case | null} before
   * @param {() => Promise<unknown>} [undoLetter] cancels an e-mail, whatever happens to the action;
   *   its result is truthy if the e-mail is a draft again
   */
  async reverse(target, action, before, undoLetter) {
    const isClosing = action.act === "done";
    const isAllowed = isClosing || !this.#hasNewerMessage(target);
    const isLetterBack = undoLetter && (await undoLetter());
    if (!isAllowed) return false;
    // Cancelling a letter reverses a plain "Done", and changes the case's version.
    const isReopened = isClosing && isLetterBack;
    const hasReason = action.spam || action.duplicateOf || action.thanks || action.noAnswerNeeded;
    const version = isReopened ? undefined : target.version;
    const after = { ...target, seen: action.to ?? null, version };
    if (!isReopened || hasReason)
      await this.#requests.send(after, getOpposite(target, action, before));
    // "Send and done" on a closed case is undone by reopening it.
    if (before && !(isClosing && before.status === "done")) await this.restore(after, before);
    return true;
  }

  /**
   * Bring back what an action has removed besides its main effect.
   * @param {CaseSnapshot} target
   * @param {Case} before
   */
  async restore(target, before) {
    // A handover reopens a case. The node refuses to close it if the customer has written since.
    if (before.status === "done") return this.#requests.send(target, { act: "done" });
    if (before.urgent && !this.#roster.summary(target.conversation).case?.urgent)
      await this.#requests.send(target, { act: "urgent" });
    const action = this.#chooseSnoozeAction(target, before);
    if (action) await this.#requests.send(target, action);
  }

  /**
   * A running snooze continues. One that has ended returns the customer to the queue.
   * @param {CaseSnapshot} target
   * @param {Case} before
   * @returns {Action | null}
   */
  #chooseSnoozeAction(target, { snoozed, snoozedUntil: until, reminder, waitingSince }) {
    if (typeof reminder !== "string") return null;
    const { case: current, answer } = this.#roster.summary(target.conversation);
    const isWaiting = Boolean(current?.waitingSince);
    if (snoozed && (!until || Date.parse(until) > serverNow() + MIN_SNOOZE_MS)) {
      const isIntact = current?.snoozed && current.snoozedUntil === until;
      const hasQuestion = isWaiting && this.#hasNewerMessage(target);
      return isIntact || hasQuestion ? null : { act: "snooze", until, msg: reminder };
    }
    const endedAt = Date.parse(waitingSince ?? until ?? "");
    const isAnswered = answer && Date.parse(answer.createTime) > endedAt;
    return isWaiting || isAnswered || current?.snoozed ? null : { act: "wait" };
  }

  /** @param {CaseSnapshot} target */
  #hasNewerMessage({ conversation, seq }) {
    return this.#roster.summary(conversation).lastSeq > seq;
  }
}

/**
 * @param {CaseSnapshot} target
 * @param {Action} action
 * @param {Case | null} before
 * @returns {Action}
 */
function getOpposite({ seen }, { act, spam, team }, before) {
  if (act !== "give") return { act: UNDO_ACTIONS[act], spam };
  if (team !== undefined) return { act, to: seen ?? undefined, team: before?.team ?? "" };
  return seen ? { act, to: seen } : { act: "give_back" };
}
