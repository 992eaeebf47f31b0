/**
 * The model's changes to an answer. A change is saved with the answer's draft, so that its warnings
 * and the agent's own text survive a reload.
 *
 * @typedef {{text: string, origin?: import("../../compose/drafts.js").Origin}} Answer
 * @typedef {{id: string, title: string}} Source
 *
 * @typedef {object} ModelOutput
 * @property {string} text
 * @property {string[]} unsupported
 * @property {boolean} [partial] whether earlier messages were left out
 * @property {Source[]} [sources] of a draft
 * @property {string} [language] of a translation
 * @property {string} [back] a translation, translated back
 *
 * @typedef {ModelOutput & {kind: "draft" | "translation", before: Answer}} Change
 */

import { foldSigns } from "../../ui/signs.js";

/** @param {Answer} answer */
export function getChange({ origin }) {
  return /** @type {Change | undefined} */ (origin?.change);
}

/**
 * Put a draft below the agent's text, and remove an unedited earlier draft.
 * @param {Answer} answer
 * @param {ModelOutput} output
 * @returns {Answer}
 */
export function addDraft(answer, output) {
  const before = undoIfUnedited("draft", answer);
  const change = makeChange("draft", before, output);
  const text = [before.text.trimEnd(), change.text].filter(Boolean).join("\n\n");
  return { text, origin: { generated: true, change } };
}

/**
 * @param {Answer} before
 * @param {ModelOutput} output
 * @returns {Answer}
 */
export function replaceByTranslation(before, output) {
  const change = makeChange("translation", before, output);
  return { text: change.text, origin: { generated: before.origin?.generated, change } };
}

/**
 * Undo the last change, and keep the text around it.
 * @param {Answer} answer
 * @returns {Answer | null} null if the agent has edited the model's text
 */
export function undoChange(answer) {
  const change = getChange(answer);
  const start = change ? findChange(answer.text, change) : -1;
  if (!change || start < 0) return null;
  const [head, tail] = [answer.text.slice(0, start), answer.text.slice(start + change.text.length)];
  const text = change.kind === "draft" ? (head + tail).trim() : head + change.before.text + tail;
  const { origin } = change.before;
  const isRestored = answer.origin?.isRestored;
  return { text, origin: isRestored ? { ...origin, generated: true, isRestored } : origin };
}

/**
 * Return the start of the model's text, or -1. The agent's text above a draft may contain it too.
 * @param {string} text
 * @param {Change} change
 */
function findChange(text, change) {
  const partsAbove = change.kind === "draft" ? change.before.text.split(change.text).length : 1;
  const parts = text.split(change.text);
  return parts.length > partsAbove ? parts.slice(0, partsAbove).join(change.text).length : -1;
}

/**
 * Return the translation that was deleted from a field that is now empty.
 * @param {{text: string, dropped?: Answer}} composer
 */
export function getDeletedTranslation({ text, dropped }) {
  const change = dropped && getChange(dropped);
  return change?.kind === "translation" && text.trim() === "" ? change : undefined;
}

/**
 * Combine the summaries in a note, so that the earlier one keeps its warnings.
 * @param {ModelOutput | undefined} earlier
 * @param {ModelOutput} output
 * @returns {ModelOutput}
 */
export function addSummary(earlier, output) {
  if (!earlier) return output;
  return {
    text: `${earlier.text}\n${output.text}`,
    unsupported: [...new Set([...earlier.unsupported, ...output.unsupported])],
    partial: earlier.partial || output.partial,
  };
}

/**
 * Undo the last change if it is of this kind and unedited.
 * @param {Change["kind"]} kind
 * @param {Answer} answer
 */
export function undoIfUnedited(kind, answer) {
  if (getChange(answer)?.kind !== kind) return answer;
  return undoChange(answer) ?? answer;
}

/**
 * Return the unsupported numbers and links that the agent has not removed. One that a translation
 * spells differently stays listed.
 * @param {ModelOutput | undefined} output
 * @param {string} text
 */
export function listUnsupported(output, text) {
  return (output?.unsupported ?? []).filter(
    (one) => findRanges(text, one).length > 0 || findRanges(output?.text ?? "", one).length === 0,
  );
}

/**
 * Return the start and end of each occurrence that is not part of a longer number.
 * @param {string} text
 * @param {string} item
 */
export function findRanges(text, item) {
  const pattern = new RegExp(`(^|\\D)${foldSigns(item).replace(/\W/g, "\\$&")}(?!\\d)`, "g");
  return [...foldSigns(text).matchAll(pattern)].map((match) => [
    match.index + match[1].length,
    match.index + match[0].length,
  ]);
}

/**
 * @param {Change["kind"]} kind
 * @param {Answer} before
 * @param {ModelOutput} output
 * @returns {Change}
 */
function makeChange(kind, before, output) {
  const inherited = listUnsupported(getChange(before), before.text);
  const unsupported = [...new Set([...inherited, ...output.unsupported])];
  const text = output.text.replace(/\r\n?/g, "\n"); // as the field stores it
  return { ...output, kind, before, text, unsupported };
}
