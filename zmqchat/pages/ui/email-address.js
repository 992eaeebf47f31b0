/** Finds an e-mail address in a text. */

// Only Latin letters: in scripts without spaces, the words around an address touch it.
const WORD = /[\p{Script=Latin}\d_.+'@/:=?&%-]+/gu;
const LABEL = String.raw`[\p{Script=Latin}\d-]{1,63}`;
const ADDRESS = new RegExp(String.raw`^\w[\w.+'&=%-]{0,63}@(${LABEL}\.)+\p{Script=Latin}{2,63}$`, "u");
const MAX_WORD_LENGTH = 254;

/**
 * @param {string} text
 * @returns {string} "" if the text has none
 */
export function lastAddress(text) {
  const words = text.normalize("NFKC").match(WORD) ?? [];
  const addresses = words
    .filter((word) => word.includes("@") && word.length <= MAX_WORD_LENGTH && !word.includes("/"))
    .map((word) => word.replace(/^[^@]*:|^['.-]+|['.:?-]+$/g, ""))
    .filter((word) => ADDRESS.test(word));
  return addresses.pop() ?? "";
}
