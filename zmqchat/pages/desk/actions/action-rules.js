/**
 * Decides which conversations an action applies to, and what brings a closed one back.
 *
 * @typedef {import("../state/roster.js").Summary} Summary
 * @typedef {import("../../ui/i18n.js").Key} Key
 * @typedef {import("../../client/protocol.js").Case} Case
 * @typedef {{until: string, msg: string}} InterruptedSnooze its end, and its reminder
 */

import { usesMessenger } from "../conversation/channels.js";

/**
 * Messengers have no "Spam": a block discards their messages, so a mistake would lose some.
 * @param {string | null} name
 */
export function offersSpam(name) {
  return !usesMessenger(name);
}

/**
 * Return the text of the button that closes a conversation in this way.
 * @param {import("../state/case-requests.js").Action} action
 * @returns {Key}
 */
export function nameClosing({ spam, duplicateOf, thanks, noAnswerNeeded }) {
  if (spam) return "case.spam";
  if (duplicateOf) return "case.duplicate";
  if (thanks) return "thanks.close";
  return noAnswerNeeded ? "case.no_answer" : "case.done";
}

/**
 * Return the texts that warn of what an action would leave unsent.
 * @param {{answer: boolean, note: boolean}} unsent
 * @param {"closing" | "leaving"} action closing must be chosen a second time
 * @returns {Key[]}
 */
export function nameUnsent({ answer, note }, action) {
  const isClosing = action === "closing";
  /** @type {Key[]} */
  const keys = [];
  if (note) keys.push(isClosing && !answer ? "composer.done_with_note" : "composer.unsent_note");
  if (answer) keys.push(isClosing ? "composer.done_with_draft" : "composer.unsent");
  return keys;
}

/**
 * Return the snooze that has ended early, if its time is still ahead. Once the customer has an
 * answer, only the history has its reminder.
 * @param {Case | null} state
 * @param {number} now milliseconds
 * @param {readonly import("../../client/protocol.js").CaseEntry[]} [entries]
 * @returns {InterruptedSnooze | null}
 */
export function findInterruptedSnooze(state, now, entries = []) {
  const until = state?.promisedUntil;
  if (!until || Date.parse(until) <= now) return null;
  const last = entries.filter(({ reason }) => reason === "snoozed").at(-1);
  return { until, msg: state.reminder ?? last?.msg ?? "" };
}

/**
 * Return the action and the text of the button that replaces "Done". Reopening alone would leave a
 * blocked customer unable to write.
 * @param {{blocked?: boolean}} state of a closed case
 * @param {boolean} isSpam
 * @returns {{act: string, text: Key}}
 */
export function chooseReopening({ blocked }, isSpam) {
  if (isSpam) return { act: "reopen", text: "case.not_spam" };
  return blocked
    ? { act: "unblock", text: "details.unblock" }
    : { act: "reopen", text: "case.reopen" };
}

/**
 * Return the selected rows that an action applies to, and count the others by the text that explains them.
 * @param {{picked: Map<string, Summary>, omitted: string[]}} selection
 * @param {import("../state/case-requests.js").Action} action
 * @param {(name: string) => boolean} missesWindow
 */
export function findApplicable({ picked, omitted }, { act, spam }, missesWindow) {
  let rows = [...picked];
  /** @type {Map<Key, number>} */
  const leftOut = new Map();
  /** @type {[Key, (name: string, row: Summary) => unknown][]} */
  const reasons = [
    // Assigning would reopen a finished conversation.
    ["bulk.done_skipped", (_, row) => act !== "label" && row.case?.status === "done"],
    ["bulk.window_skipped", missesWindow],
    ["bulk.messenger_skipped", (name) => spam && !offersSpam(name)],
  ];
  for (const [text, applies] of reasons) {
    const rest = rows.filter(([name, row]) => !applies(name, row));
    leftOut.set(text, rows.length - rest.length);
    rows = rest;
  }
  leftOut.set("bulk.live_skipped", omitted.filter((name) => !picked.has(name)).length);
  return { rows, leftOut: [...leftOut].filter(([, count]) => count > 0) };
}
