/**
 * Shows texts that mix left-to-right and right-to-left scripts in the right order.
 *
 * Browsers get two things wrong: they take a text's direction from its first letter, and after a
 * right-to-left letter they reverse the groups of a phone number. `make` and `setText` correct both
 * for every `<bdi>`, so a name or a message belongs in one. `protocol/text_direction.py` has the
 * same rules.
 */

const RTL = "\\p{sc=Arab}\\p{sc=Hebr}";
const HAS_RTL = new RegExp(`[${RTL}]`, "u");
// Numbers after a left-to-right letter are in the right order already, so they are skipped.
const NUMBER = new RegExp(
  `https?://\\S+|(?![${RTL}])\\p{L}[^${RTL}\\n]*|([+(]{0,2}\\p{Nd}+(?:[ \\u00a0.()\\-]{1,2}\\p{Nd}+)*)`,
  "gu",
);
// A product with a model number is one word, and so are up to three Chinese or Japanese characters.
const WORD = /[ぁ-ヿ㐀-鿿]{1,3}|(?:(?:[a-z]?[A-Z][a-z]+ ){1,3}[A-Z]*\d+(?: [A-Z][a-z]+)*|\p{L})[^\sぁ-ヿ㐀-鿿]*/gu;
const MIN_DIGITS = 7; // shorter groups, such as the range 10-20, follow the sentence
const MAX_NUMBERS = 50; // wrapping thousands would freeze the page

/**
 * Whether most words are in a right-to-left script. The first letter alone is unreliable, because
 * the text may begin with a Latin brand name.
 * @param {string} text
 */
export function isMostlyRightToLeft(text) {
  const words = [...text.matchAll(WORD)];
  return 2 * words.filter(([word]) => HAS_RTL.test(word[0])).length > words.length;
}

/**
 * @param {string} text
 * @returns {[number, number][]} the start and end of each number in groups, the last one first
 */
function findNumbers(text) {
  /** @type {[number, number][]} */
  const spans = [];
  for (const { 1: match, index = 0 } of text.matchAll(NUMBER)) {
    if (!match) continue;
    const number = match.includes(")") ? match : match.replace(/^\(+/, ""); // "(" of the sentence
    const digits = number.match(/\p{Nd}/gu) ?? [];
    const isGrouped = digits.length >= MIN_DIGITS && /\P{Nd}/u.test(number);
    if (!isGrouped && !number.startsWith("+")) continue;
    const end = index + match.length;
    if (spans.unshift([end - number.length, end]) === MAX_NUMBERS) break;
  }
  return spans;
}

/**
 * Make the numbers in an element read from left to right. The text that users copy is unchanged.
 * @template {HTMLElement} T
 * @param {T} element may contain links and highlights
 */
export function orderNumbers(element) {
  const text = element.textContent ?? "";
  for (const [start, end] of HAS_RTL.test(text) ? findNumbers(text) : []) {
    const [range, override] = [new Range(), document.createElement("bdo")];
    range.setStart(...locate(element, start + 1, -1));
    range.setEnd(...locate(element, end, 0));
    override.dir = "ltr";
    override.append(range.extractContents());
    range.insertNode(override);
  }
  return element;
}

/**
 * @param {HTMLElement} element
 * @param {number} length of the text from the element's start
 * @param {number} shift is added to the offset
 * @returns {[Node, number]} the text node in which that text ends, and the offset in it
 */
function locate(element, length, shift) {
  const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  let node = /** @type {Text} */ (walker.nextNode());
  for (; length > node.length; node = /** @type {Text} */ (walker.nextNode())) length -= node.length;
  return [node, length + shift];
}

/** @param {HTMLElement} element a `<bdi>` whose text has just been set */
export function applyDirection(element) {
  const text = element.textContent ?? "";
  if (HAS_RTL.test(text) && isMostlyRightToLeft(text)) element.dir = "rtl";
  else if (element.dir === "rtl") element.removeAttribute("dir");
  orderNumbers(element);
}

/**
 * Make the numbers in a plain text read from left to right, with invisible characters.
 * @param {string} text
 */
export function markNumbers(text) {
  for (const [start, end] of findNumbers(text)) {
    const number = text.slice(start, end).replace(/\P{Nd}+/gu, "$&\u200e"); // for Arabic digits
    text = `${text.slice(0, start)}\u2066${number}\u2069${text.slice(end)}`;
  }
  return text;
}

/**
 * Correct a text for places without elements, such as notifications, with invisible characters.
 * @param {string} text
 */
export function markDirection(text) {
  if (!HAS_RTL.test(text)) return text;
  return (hasMisleadingStart(text) ? "\u200f" : "") + markNumbers(text);
}

/**
 * Correct the direction of a field whose text has changed. It has only one for all its lines, so
 * the browser decides unless it would get a line of a right-to-left text wrong.
 * @param {HTMLTextAreaElement} field
 */
export function applyFieldDirection({ value, classList }) {
  const isMisread = value.split("\n").some(hasMisleadingStart);
  classList.toggle("rtl", isMisread && isMostlyRightToLeft(value));
}

/** @param {string} text */
function hasMisleadingStart(text) {
  return HAS_RTL.test(text) && !HAS_RTL.test(/\p{L}/u.exec(text)?.[0] ?? "") && isMostlyRightToLeft(text);
}
