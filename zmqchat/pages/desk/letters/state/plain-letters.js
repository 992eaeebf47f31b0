/**
 * Plain letters: scheduled messages without a record, as `/api/letters` makes them.
 *
 * @typedef {import("./requests.js").LetterRecord} LetterRecord
 * @typedef {{clientId: string, receiver: string, dueAt: string, letter?: any}} ScheduledRow
 */

import { toContent } from "./content.js";

/**
 * @param {ScheduledRow} row
 * @returns {LetterRecord}
 */
export function toPlainRecord(row) {
  const { clientId: id, letter } = row;
  const conversation = letter.kind === "new" ? null : row.receiver;
  const forwardedText = letter.kind === "forward" ? letter.forwardedText : null;
  const content = toContent({ ...row, ...letter, conversation, forwardedText });
  const dueAt = Date.parse(row.dueAt);
  const { later } = letter;
  return {
    id,
    version: "plain.1",
    state: "held",
    content,
    startedAt: dueAt,
    dueAt,
    later,
  };
}
