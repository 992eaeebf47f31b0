/**
 * Marks a part of a text as code, in which formatting removes no characters.
 *
 * The marks are in the text itself, so they stay with a draft, a scheduled answer and an edit.
 *
 * @typedef {import("./formats.js").Change} Change
 *
 * @typedef {object} CodeBlock Its positions in the text.
 * @property {number} start of the opening fence
 * @property {number} from the start of the code
 * @property {number} to the end of the code
 * @property {number} end of the closing fence
 */

import { FENCE, findCodeBlocks, parse } from "../../chat/formatting/parse.js";
import { addMarks } from "../replies/reply-text.js";

const TICK = "\x60";
// A number counts as one if a list would drop its leading zeros, or spaces after it.
const MARKERS = /[*_\x60~[|-]|^0(?=\d+\. )|^\d(?=\d*\. {2})/gm;
const NO_MARKER = "%";
const FENCE_START = /^\x60{3}/m;
// Indentation, a run of spaces, or a number that repeats, which no list of steps does.
const LAYOUT = /\n[ \t]+\S|\S {2,}\S|^(\d+\. ).*\n\1/m;
const SENTENCE_GAP = /[.!?…]["')”’]? {2}(?![ -])/g;
const BULLETS = /^[-*](?= \S)/gm;
const WORDS = /^(?:[-*] )?\p{Lu}|\p{L} \p{L}|\p{Lo}/mu;
// A key of YAML, a line of a diff, an assignment, a field of cron, an option, or a statement's end.
const SYNTAX = /^(?:- )?[a-z_][\w.-]*:(?: |$)|^(?:\+|@@|-[^ \n])| [=*] | --?[a-z]|(?:[{}]|\);)$/m;

/**
 * Return the change that makes a pasted range arrive as it is, or null if it needs none.
 * Indentation and columns become code too: elsewhere, an e-mail needs no-break spaces for them.
 * A list of sentences stays a list.
 * @param {string} value the text after pasting
 * @param {number} start
 * @param {number} end
 * @returns {Change | null}
 */
export function protectPasted(value, start, end) {
  const pasted = value.slice(start, end);
  const inert = makeInert(value, start, end);
  const block = findBlockAround(inert, start, end);
  if (block && block.from <= start && end <= block.to) {
    if (findBlockAround(value, start, end)?.end === block.end) return null;
    // The pasted text has the block's fence, so the block needs a longer one.
    const text = addFences(value.slice(block.from, block.to));
    const cursor = text.indexOf("\n") + 1 + end - block.from;
    return { start: block.start, end: block.end, text, select: [cursor, cursor] };
  }
  const hasFence = FENCE_START.test(pasted); // a later one would close it
  if (!hasFence && continuesCode(value.slice(0, start), pasted)) return null;
  const hasLayout = hasFence || LAYOUT.test(pasted.replace(SENTENCE_GAP, ". "));
  const isProse = WORDS.test(pasted) && !SYNTAX.test(pasted);
  const toKeep = isProse ? makeInert(value, start, end, BULLETS) : value;
  if (!hasLayout && readAsSent(toKeep) === readAsSent(inert)) return null;
  const change = makeBlock(value, start, end); // a letter typed beside inline code would end it
  return { ...change, select: [change.text.length, change.text.length] };
}

/**
 * Make the selection code, or make the code around it ordinary text.
 * @type {import("./formats.js").Format}
 */
export function toggleCode(value, start, end) {
  const selected = value.slice(start, end);
  const from = start + Math.max(selected.search(/\S/), 0); // Ctrl+A selects the newlines around a block
  const block = findBlockAround(value, from, from + selected.trim().length);
  if (block) return { start: block.start, end: block.end, text: value.slice(block.from, block.to) };
  if (/^\x60[^\x60\n]+\x60$/.test(selected)) return { start, end, text: selected.slice(1, -1) };
  if (value.endsWith(TICK, start) && value.startsWith(TICK, end) && !selected.includes(TICK))
    return { start: start - 1, end: end + 1, text: selected };
  const isInline = /^[^\n\x60]+$/.test(selected) && !/[A-Za-z0-9]/.test(value.charAt(end));
  return isInline ? { start, end, text: TICK + selected + TICK } : makeBlock(value, start, end);
}

/**
 * Return a new line for the cursor if it is beside a block's fence, where any text would break it.
 * @param {string} value
 * @param {number} cursor
 * @returns {Change | null}
 */
export function leaveFence(value, cursor) {
  const block = findBlockAround(value, cursor, cursor);
  if (!block || ![block.start, block.from - 1, block.to + 1, block.end].includes(cursor))
    return null;
  const offset = cursor === block.from - 1 || cursor === block.end ? 1 : 0;
  return { start: cursor, end: cursor, text: "\n", select: [offset, offset] };
}

/**
 * @param {string} value
 * @param {number} start
 * @param {number} end
 * @returns {Change} with the code selected
 */
function makeBlock(value, start, end) {
  const [before, code, after] = [value.slice(0, start), value.slice(start, end), value.slice(end)];
  // If the agent has typed an opening fence, the block begins there.
  const opening = findUnclosedFence(before) ?? start;
  const kept = before.slice(0, opening);
  const content = (before.slice(opening).replace(/^.*\n?/, "") + code).replace(/\n$/, "");
  const gap = /[^\n]$/.test(kept) ? "\n" : "";
  const fenced = gap + addFences(content);
  const text = after.startsWith("\n") ? fenced : `${fenced}\n`;
  const from = fenced.indexOf("\n", gap.length) + 1;
  return { start: opening, end, text, select: [from, from + content.length] };
}

/**
 * Whether the agent has opened code that can hold the pasted text, and so will close it too.
 * @param {string} before
 * @param {string} pasted
 */
function continuesCode(before, pasted) {
  const opening = findUnclosedFence(before);
  if (opening !== undefined) return before.includes("\n", opening);
  const row = before.slice(before.lastIndexOf("\n") + 1).replace(/\x60[^\x60]+\x60/g, "");
  return /(?:^|[^\w\x60])\x60[^\x60]*$/.test(row) && !/[\n\x60]/.test(pasted); // not in a word
}

/** @param {string} code */
function addFences(code) {
  const rows = new Set(code.split("\n"));
  let fence = TICK.repeat(3);
  while (rows.has(fence)) fence += TICK;
  return [fence, code, fence].join("\n");
}

/**
 * @param {string} text
 * @returns {number | undefined} its position
 */
function findUnclosedFence(text) {
  const rows = text.split("\n");
  const blocks = findCodeBlocks(rows);
  for (let index = 0; index < rows.length; index = (blocks.get(index) ?? index) + 1) {
    if (!blocks.has(index) && FENCE.test(rows[index]))
      return text.length - rows.slice(index).join("\n").length;
  }
  return undefined;
}

/**
 * @param {string} value
 * @param {number} start
 * @param {number} end
 * @returns {CodeBlock | undefined}
 */
function findBlockAround(value, start, end) {
  const rows = value.split("\n");
  const offsets = [0];
  for (const [index, row] of rows.entries()) offsets.push(offsets[index] + row.length + 1);
  return [...findCodeBlocks(rows)]
    .map(([first, last]) => ({
      start: offsets[first],
      from: offsets[first + 1],
      to: offsets[last] - 1,
      end: offsets[last + 1] - 1,
    }))
    .find((block) => block.start <= start && end <= block.end);
}

/** @type {(value: string, start: number, end: number, markers?: RegExp) => string} without them in the range */
const makeInert = (value, start, end, markers = MARKERS) =>
  value.slice(0, start) + value.replace(markers, NO_MARKER).slice(start, end) + value.slice(end);

/**
 * Return the characters that a reader gets, with all markers alike.
 * @param {string} value
 */
function readAsSent(value) {
  const lines = parse(addMarks(value)).map(({ spans }) =>
    spans.map(({ text, url }) => text + url).join(""),
  );
  return lines.join("\n").replace(MARKERS, NO_MARKER);
}
