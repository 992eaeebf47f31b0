/**
 * What an agent has written in a letter.
 *
 * @typedef {"answer" | "forward" | "new"} LetterKind
 * @typedef {{id: string, name: string, bytes: number}} StoredFile
 * @typedef {typeof EMPTY} LetterContent
 */

export const EMPTY = {
  kind: /** @type {LetterKind} */ ("new"),
  conversation: /** @type {string | null} */ (null),
  mailbox: "",
  alias: "",
  to: "",
  cc: /** @type {string[]} */ ([]),
  bcc: /** @type {string[]} */ ([]),
  subject: "",
  msg: "",
  formatted: false,
  generated: false,
  quote: true,
  signature: true,
  files: /** @type {StoredFile[]} */ ([]),
  replyTo: /** @type {number | null} */ (null),
  replyRoute: /** @type {number | null} */ (null),
  forward: /** @type {number | null} */ (null), // the id of a received mail
  forwardSeq: /** @type {number | null} */ (null), // instead, a message of a sent one
  forwardedText: /** @type {string | null} */ (null), // null until it is edited
  withoutFiles: /** @type {string[]} */ ([]),
  program: "", // the name of the token that began this draft
};

const TYPED_FIELDS = /** @type {const} */ (["to", "cc", "bcc", "subject", "forwardedText"]);

/**
 * Add the missing fields, and drop unknown ones.
 * @param {Record<string, any>} fields
 * @returns {LetterContent}
 */
export function toContent(fields) {
  const pairs = Object.entries(EMPTY).map(([name, empty]) => [name, fields[name] ?? empty]);
  const content = /** @type {LetterContent} */ (Object.fromEntries(pairs));
  return { ...content, files: content.files.map(({ id, name, bytes }) => ({ id, name, bytes })) };
}

/**
 * @param {unknown} one
 * @param {unknown} other
 */
export function isSame(one, other) {
  return JSON.stringify(one) === JSON.stringify(other);
}

/**
 * Return whether nothing in a letter is the agent's work.
 * @param {LetterContent} content
 * @param {LetterContent} defaults what the page has filled in
 */
export function isBlank(content, defaults) {
  if (content.msg.trim() || content.files.length > 0) return false;
  return TYPED_FIELDS.every(
    (name) => !content[name]?.length || isSame(content[name], defaults[name]),
  );
}

/** @param {LetterContent} content of a letter that was begun on another page */
export function guessDefaults({ kind, to, cc }) {
  return kind === "answer" ? { ...EMPTY, to, cc } : EMPTY;
}
