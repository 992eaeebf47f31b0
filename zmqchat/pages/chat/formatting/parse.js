/**
 * Parses formatted text, a small subset of Markdown: styles, code, lists, links and tables.
 *
 * Anything else stays as it was typed, so no text is invalid. Parsing takes linear time.
 * `protocol/formatted_text.py` has the same rules, and one table of examples tests both.
 *
 * @typedef {object} Span A text in one style.
 * @property {string} text
 * @property {boolean} bold
 * @property {boolean} italic
 * @property {boolean} code
 * @property {string} url "" unless it is a link
 * @property {boolean} struck
 *
 * @typedef {object} Line A line, a list item with its indented lines, or a row of a table.
 * @property {"text" | "code" | "bullet" | "number" | "row"} kind
 * @property {Span[]} spans of a row: its cells with bars between them
 * @property {string} number
 * @property {Span[][]} [cells]
 * @property {boolean} [isHeader]
 */

export const MARK = "\u2060"; // tables and struck-out text count only with it
const [STRIKE_START, STRIKE_END] = [`${MARK}~~`, `~~${MARK}`];
const STRIKE = /\u2060~~|~~\u2060/g;
export const RULE = /^\|(?: *:?-+:? *\|)+\u2060 *$/;
const ROW = /^\|([^\n]*)\| *$/;
export const FENCE = /^(\x60{3,})[A-Za-z0-9+#-]* *$/; // \x60 is the backtick
const ITEM = /^(?:[-*]|([0-9]{1,3})\.) +(?=\S)/;
const TOKEN = new RegExp(
  [
    /\x60(?<code>[^\x60]+)\x60(?![A-Za-z0-9])/,
    /\[(?<label>[^[\]]+)\]\((?<url>(?:[^\s()]|\([^\s()]*\))+)\)/,
    /https?:\/\/(?:[!-)+-^a-}]|~(?!~\u2060)|_+(?=[A-Za-z0-9/(=&%#-])|\*(?=[A-Za-z0-9/]))+/, // has no markers
    STRIKE,
    /\*+|_+/,
  ]
    .map(({ source }) => source)
    .join("|"),
  "g",
);
// A user name in a URL, or a label that is another URL, can disguise the target.
const TARGET = /^(?:https?:\/\/[^/?#@\\]+(?:[/?#].*)?|mailto:[^@]+@.+)$/;
const URL_LIKE = /:\/\/|www\./i;
/** @type {Readonly<Record<string, number[]>>} bold, italic */
const STYLES = { "*": [0, 1], _: [0, 1], "**": [1, 0], "***": [1, 1] };
const BEFORE_ITALIC = /^[\s*_(["'“‘„«»¿¡\u3001-\u3011\uff01-\uff1f]?$/;
const AFTER_ITALIC =
  /^(?:$|[\s*_,;:!?)\]"'“”’«»…\u060c\u061f\u3001-\u3011\uff01-\uff1f]|\.(?![A-Za-z0-9]))/;
const NO_CONTENT = /^[*_.,]{0,3}(?:\s|$)/; // as in *.* or *_*
const IN_WORD = /^[A-Za-z0-9/\\][!-~]$/; // the characters outside and inside of a marker

/**
 * @param {string} text
 * @param {boolean} [formatted] if not, only what has `MARK` counts
 * @param {number} [length] of the part to read; a block of code may end after it
 * @returns {Line[]}
 */
export function parse(text, formatted = true, length = text.length) {
  /** @type {Line[]} */
  const lines = [];
  const rows = text.slice(0, length).split(/\r?\n/);
  const blocks = findCodeBlocks(formatted ? text.split(/\r?\n/) : []);
  for (let index = 0; index < rows.length; ) {
    const last = blocks.get(index);
    if (last) {
      for (const row of rows.slice(index + 1, last)) lines.push(makeLine("code", [makeSpan(row)]));
      index = last + 1;
      continue;
    }
    let { items, end } = readTable(rows, index, formatted);
    if (items.length === 0 && formatted) ({ items, end } = readList(rows, index));
    if (items.length < 2 && !items[0]?.cells) {
      // A single item is more often a date or a signature.
      end = Math.max(end, index + 1);
      items = rows.slice(index, end).map((row) => makeLine("text", parseSpans(row, formatted)));
    }
    for (const item of items) lines.push(item);
    index = end;
  }
  return lines;
}

/**
 * Return the index of each opening fence, with that of the equally long fence that closes it.
 * @param {string[]} rows
 */
export function findCodeBlocks(rows) {
  const lastIndexes = new Map(rows.map((row, index) => [row, index]));
  /** @type {Map<number, number>} */
  const blocks = new Map();
  for (let index = 0; index < rows.length; index += 1) {
    const fence = FENCE.exec(rows[index])?.[1];
    if (!fence || (lastIndexes.get(fence) ?? 0) <= index) continue;
    const end = rows.indexOf(fence, index + 1);
    blocks.set(index, end);
    index = end;
  }
  return blocks;
}

/**
 * Whether a text would look different as formatted text.
 * @param {string} text
 */
export function hasFormatting(text) {
  const rows = parse(text).map(({ kind, spans }) => (kind === "text" ? joinTexts(spans) : ""));
  return rows.join("\n") !== text.replaceAll("\r\n", "\n");
}

/**
 * Return a message's text without markers, for places that show no formatting.
 * @param {{msg: string, formatted?: boolean}} message
 * @param {boolean} [withTargets] whether each link is followed by its target
 */
export function plainText({ msg, formatted = false }, withTargets = false) {
  if (!formatted && !msg.includes(MARK)) return msg;
  const lines = parse(msg, formatted).map(({ kind, spans, number }) => {
    const bullet = { text: "", code: "", row: "", bullet: "- ", number: `${number}. ` }[kind];
    const texts = spans.map((span) => {
      const text = withTargets ? withTarget(span) : span.text;
      return span.struck ? `~~${text}~~` : text;
    });
    return bullet + texts.join("");
  });
  return lines.join("\n");
}

/** @param {Pick<Span, "text" | "url">} span */
export function withTarget({ text, url }) {
  const target = url.replace(/^mailto:/, "");
  return target === "" || target === text ? text : `${text} (${target})`;
}

/** @param {Span[]} spans */
export function joinTexts(spans) {
  return spans.map(({ text }) => text).join("");
}

/**
 * Return the table that begins at `start`, without an empty header, and the index of the next row.
 * @param {string[]} rows
 * @param {number} start
 * @param {boolean} formatted
 */
function readTable(rows, start, formatted) {
  /** @type {Line[]} */
  const items = [];
  let end = start;
  if (!RULE.test(rows[start + 1] ?? "")) return { items, end };
  for (; ROW.test(rows[end] ?? ""); end += end === start ? 2 : 1) {
    const texts = rows[end].replace(ROW, "$1").replaceAll("\\|", "\n").split("|");
    const cells = texts.map((text) => parseSpans(text.replaceAll("\n", "|").trim(), formatted));
    if (end === start && cells.flat().length === 0) continue;
    const spans = cells.flatMap((cell) => [makeSpan(" | "), ...cell]).slice(1);
    items.push({ ...makeLine("row", spans), cells, isHeader: end === start });
  }
  return { items, end };
}

/**
 * Return the items of one kind that begin at `start`, and the index of the next row.
 * @param {string[]} rows
 * @param {number} start
 */
function readList(rows, start) {
  /** @type {Line[]} */
  const items = [];
  let end = start;
  for (; end < rows.length; end += 1) {
    const [row, match] = [rows[end], ITEM.exec(rows[end])];
    if (match) {
      const kind = match[1] ? "number" : "bullet";
      if (items.length > 0 && items[0].kind !== kind) break;
      items.push(makeLine(kind, parseSpans(row.slice(match[0].length)), match[1]));
    } else if (items.length > 0 && row.startsWith("  ")) {
      for (const span of parseSpans(`\n${row}`)) items[items.length - 1].spans.push(span);
    } else {
      break;
    }
  }
  return { items, end };
}

/**
 * @param {string} row
 * @returns {Span[]}
 */
function parseSpans(row, formatted = true) {
  /** @type {Span[]} */
  const tokens = [];
  /** @type {Map<number, number>} token index of a paired marker -> 1 if it opens, else -1 */
  const changes = new Map();
  /** @type {Map<string, number>} */
  const opened = new Map();
  let end = 0;
  for (const match of row.matchAll(formatted ? TOKEN : STRIKE)) {
    const [start, marker] = [match.index ?? 0, match[0]];
    tokens.push(makeSpan(row.slice(end, start)));
    end = start + match[0].length;
    const opener = opened.get(marker === STRIKE_END ? STRIKE_START : marker);
    if (marker === STRIKE_START) {
      opened.set(marker, tokens.length);
    } else if (marker === STRIKE_END && opener !== undefined) {
      changes.set(opener, 1).set(tokens.length, -1);
      opened.delete(STRIKE_START);
    } else if (marker in STYLES) {
      const before = row.endsWith(STRIKE_START, start) ? "" : row.charAt(start - 1);
      const after = row.startsWith(STRIKE_END, end) ? "" : row.slice(end, end + 4);
      if (opener !== undefined && canClose(marker, before, after)) {
        changes.set(opener, 1).set(tokens.length, -1);
        opened.delete(marker);
      } else if (canOpen(marker, before, after)) {
        opened.set(marker, tokens.length);
      }
    }
    tokens.push(toSpan(match));
  }
  tokens.push(makeSpan(row.slice(end)));
  return applyStyles(tokens, changes);
}

/**
 * Remove the paired markers, style the tokens between them, and join those of the same style.
 * @param {Span[]} tokens
 * @param {Map<number, number>} changes
 */
function applyStyles(tokens, changes) {
  /** @type {Span[]} */
  const spans = [];
  let [bold, italic, struck, lastStyle] = [0, 0, false, ""];
  tokens.forEach(({ text, code, url }, index) => {
    const change = changes.get(index);
    if (change && text.includes(MARK)) {
      struck = change > 0;
    } else if (change) {
      bold += change * STYLES[text][0];
      italic += change * STYLES[text][1];
    } else if (text) {
      const style = [bold > 0, italic > 0, code, url, struck].join();
      if (style === lastStyle) spans[spans.length - 1].text += text;
      else spans.push({ text, bold: bold > 0, italic: italic > 0, code, url, struck });
      lastStyle = style;
    }
  });
  return spans;
}

/** @param {RegExpMatchArray} match */
function toSpan(match) {
  const { code, label, url } = match.groups ?? {};
  if (code) return { ...makeSpan(code), code: true };
  if (url && TARGET.test(url)) {
    const text = joinTexts(parseSpans(label));
    if (text.trim() && (label === url || !URL_LIKE.test(text))) return { ...makeSpan(text), url };
  }
  return makeSpan(match[0]);
}

/** @type {(marker: string, before: string, after: string) => boolean} */
const canOpen = (marker, before, after) => {
  if (NO_CONTENT.test(after)) return false;
  if (marker.length === 1) return after[0] !== "." && BEFORE_ITALIC.test(before); // not in *.txt
  return !IN_WORD.test(before + after[0]);
};

/** @type {(marker: string, before: string, after: string) => boolean} */
const canClose = (marker, before, after) => {
  if (/\s/.test(before)) return false;
  return marker.length === 1 ? AFTER_ITALIC.test(after) : !IN_WORD.test(after.charAt(0) + before);
};

/** @type {(text: string) => Span} */
const makeSpan = (text) => ({ text, bold: false, italic: false, code: false, url: "", struck: false });

/** @type {(kind: Line["kind"], spans: Span[], number?: string) => Line} */
const makeLine = (kind, spans, number = "") => ({ kind, spans, number });
