/**
 * Decides which conversations an action applies to, and what brings a closed one back.
 *
 * @typedef {import("../state/roster.js").Summary} Summary
 * @typedef {import("../../ui/i18n.js").Key} Key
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
