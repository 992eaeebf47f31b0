/** The part of a signature that is sent. The node's rule is in outbound/mail/signature.py. */

/** @param {string} line */
const normalize = (line) => line.replace(/[\u200e\u200f\u2066-\u2069]/g, "").trim();

/** @param {string[]} lines */
const toKey = (lines) =>
  lines
    .map(normalize)
    .filter(Boolean)
    .map((line) => `\n${line}`)
    .join("");

/**
 * Remove those first lines of a signature with which the text already ends.
 * @param {string} signature
 * @param {string} text without formatting
 */
export function trimSignature(signature, text) {
  const lines = signature.split("\n");
  const written = toKey(text.split("\n"));
  let count = lines.length;
  while (!written.endsWith(toKey(lines.slice(0, count)))) count -= 1;
  return lines.slice(count).join("\n");
}
