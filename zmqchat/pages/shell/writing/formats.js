/**
 * Bold, italic, a list, a link and code. Each of them only types markers into a field;
 * see `chat/formatting/parse.js`.
 *
 * @typedef {object} Change
 * @property {number} start
 * @property {number} end
 * @property {string} text replaces the range from `start` to `end`
 * @property {[number, number]} [select] the range in `text` to select; by default all of it
 *
 * @typedef {(value: string, start: number, end: number) => Change} Format
 */

import { icon, make } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";
import { toggleCode } from "./code.js";
import { replaceRange } from "./field-edits.js";

const IS_APPLE = /^(Mac|iP)/.test(navigator.platform);
const BULLET = /^(?:[-*]|\d{1,3}\.) +/;
const LINE_PARTS = /^(\s*(?:(?:[-*]|\d{1,3}\.) +)?)(.*)$/s;
const URL_START = "https://";
// Markers count only around whole words. Bold also works within a script without spaces.
const WORD_CHARS = { "**": /[A-Za-z0-9\u00c0-\u024f/\\]/, _: /[\p{L}\p{M}\p{N}]/u };

/** @type {readonly {name: string, label: import("../../ui/i18n.js").Key, key?: string, format: Format}[]} */
const FORMATS = [
  { name: "bold", label: "format.bold", key: "B", format: (...range) => toggleMarker("**", ...range) },
  { name: "italic", label: "format.italic", key: "I", format: (...range) => toggleMarker("_", ...range) },
  { name: "list", label: "format.list", format: toggleList },
  { name: "link", label: "format.link", format: addLink },
  { name: "code", label: "format.code", format: toggleCode },
];

/**
 * Create a button for each format, and activate their keys in the field.
 * @param {HTMLTextAreaElement} field
 */
export function makeFormatButtons(field) {
  field.addEventListener("keydown", (event) => {
    if (!(IS_APPLE ? event.metaKey : event.ctrlKey) || event.altKey || event.shiftKey) return;
    // A layout without Latin letters has the shortcut where a US keyboard has the letter.
    const letter = /^[ -~]$/.test(event.key) ? event.key.toUpperCase() : event.code.slice(3);
    const chosen = FORMATS.find(({ key }) => key === letter);
    if (!chosen) return;
    event.preventDefault();
    apply(field, chosen.format);
  });
  return FORMATS.map((one) => makeButton(field, one));
}

/**
 * @param {HTMLTextAreaElement} field
 * @param {(typeof FORMATS)[number]} option
 */
function makeButton(field, { name, label, key, format }) {
  const button = make("button", "quiet", icon(name));
  button.classList.add("format-button");
  button.type = "button";
  button.addEventListener("click", () => apply(field, format));
  if (key) button.setAttribute("aria-keyshortcuts", `${IS_APPLE ? "Meta" : "Control"}+${key}`);
  const translate = () => {
    button.setAttribute("aria-label", t(label));
    button.title = key ? `${t(label)} (${IS_APPLE ? "⌘" : "Ctrl"}+${key})` : t(label);
  };
  translate();
  watchLanguage(translate);
  return button;
}

/**
 * @param {HTMLTextAreaElement} field
 * @param {Format} format
 */
function apply(field, format) {
  applyChange(field, format(field.value, field.selectionStart, field.selectionEnd));
}

/**
 * @param {HTMLTextAreaElement} field
 * @param {Change} change
 */
export function applyChange(field, change) {
  const { start, end, text, select: [from, to] = [0, text.length] } = change;
  replaceRange(field, start, end, text);
  field.setSelectionRange(start + from, start + to);
}

/**
 * Put markers around each selected line, or remove them.
 * @param {"**" | "_"} marker
 * @param {string} value
 * @param {number} start
 * @param {number} end
 * @returns {Change}
 */
export function toggleMarker(marker, value, start, end) {
  const size = marker.length;
  const isCursor = start === end;
  if (isCursor && value.startsWith(marker, end) && /[^\s*_]/.test(value.charAt(start - 1))) {
    return { start, end: end + size, text: marker, select: [size, size] }; // continue after it
  }
  [start, end] = trimRange(value, start, end);
  const isInWord = (/** @type {number} */ index) =>
    WORD_CHARS[marker].test(value.charAt(index - 1)) && WORD_CHARS[marker].test(value.charAt(index));
  if (isCursor && WORD_CHARS[marker].test(value.charAt(start - 1))) start -= 1;
  else if (isCursor && WORD_CHARS[marker].test(value.charAt(end))) end += 1;
  while (isInWord(start)) start -= 1;
  while (isInWord(end)) end += 1;
  if (value.endsWith(marker, start) && value.startsWith(marker, end)) {
    [start, end] = [start - size, end + size];
  }
  if (start === end) return { start, end, text: marker + marker, select: [size, size] };
  const lines = value.slice(start, end).split("\n").map(splitLine);
  const isSet = lines.every(([, body]) => !body || (body.startsWith(marker) && body.endsWith(marker)));
  const changed = lines.map(([before, body, after]) => {
    const bare = body.split(marker === "_" ? /\b_|_\b/ : marker).join("");
    return before + (isSet || !bare ? bare : marker + bare + marker) + after;
  });
  const text = changed.join("\n");
  // Without a selection, the next key must not replace the word.
  return { start, end, text, select: [isCursor ? text.length : 0, text.length] };
}

/**
 * @param {string} line
 * @returns {string[]} its bullet or indentation, its text, and the spaces at its end
 */
function splitLine(line) {
  const [, before, rest] = LINE_PARTS.exec(line) ?? [];
  const body = rest.trimEnd();
  return [before, body, rest.slice(body.length)];
}

/** @type {Format} */
export function toggleList(value, start, end) {
  const isCursor = start === end;
  [start, end] = trimRange(value, start, end);
  start = value.slice(0, start).lastIndexOf("\n") + 1;
  end = `${value}\n`.indexOf("\n", end);
  const lines = value.slice(start, end).split("\n").filter((line) => line.trim());
  const bullet = lines.every((line) => BULLET.test(line)) ? "" : "- ";
  const text = lines.length > 0 ? lines.map((line) => bullet + line.replace(BULLET, "")).join("\n") : "- ";
  return { start, end, text, select: [isCursor ? text.length : 0, text.length] };
}

/**
 * Make the selection's first line a link, and select the part that is still missing.
 * @type {Format}
 */
export function addLink(value, start, end) {
  [start, end] = trimRange(value, start, end);
  const [selected] = value.slice(start, end).split("\n");
  end = start + selected.length;
  if (/^https?:\/\/\S+$/.test(selected)) return { start, end, text: `[](${selected})`, select: [1, 1] };
  const target = /^[^\s@]+@[^\s@]+$/.test(selected) ? `mailto:${selected}` : URL_START;
  const text = `[${selected}](${target})`;
  const from = target === URL_START ? selected.length + 3 : text.length;
  return { start, end, text, select: [from, target === URL_START ? text.length - 1 : from] };
}

/**
 * Leave out the spaces at both ends of a selection; a double click can include one.
 * @type {(value: string, start: number, end: number) => [number, number]}
 */
function trimRange(value, start, end) {
  const selected = value.slice(start, end);
  const from = end - selected.trimStart().length;
  return [from, from + selected.trim().length];
}
