/** Reads the `>` signs that start the quoted lines of an e-mail. */

const PREFIX = /^(?:>+(?: |$))+/; // ">5 kg" is no quote
const MAX_PREFIX_CHARS = 200;
const MAX_DEPTH = 8;

/** @param {string} line */
export function readQuotePrefix(line) {
  const prefix = PREFIX.exec(line.slice(0, MAX_PREFIX_CHARS))?.[0] ?? "";
  return { length: prefix.length, depth: Math.min(prefix.replaceAll(" ", "").length, MAX_DEPTH) };
}

/**
 * Return the runs of lines with the same depth, without their signs.
 * @param {string} text
 */
export function splitByDepth(text) {
  /** @type {{depth: number, text: string}[]} */
  const runs = [];
  for (const line of text.split("\n")) {
    const { depth, length } = readQuotePrefix(line);
    const last = runs.at(-1);
    if (last?.depth === depth) last.text += `\n${line.slice(length)}`;
    else runs.push({ depth, text: line.slice(length) });
  }
  return runs;
}
