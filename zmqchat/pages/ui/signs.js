/**
 * Folds the digits and signs of other keyboards to ASCII, for patterns that read a person's text.
 * The counterpart of `zmqchat/protocol/signs.py`; a test checks that the two agree.
 */

const ZEROS = "٠۰߀०০੦૦୦௦౦೦൦෦๐໐༠၀០᠐"; // each script's zero, which is followed by its digits 1 to 9
const FULL_WIDTH_OFFSET = 0xfee0;
// Each ASCII sign, and its other forms.
const SIGNS = [
  " =\u00a0\u2007\u2009\u202f\u3000",
  ",=،٬、､﹐﹑",
  ".=٫۔。｡﹒",
  ";=؛﹔",
  ":=﹕",
  "?=؟﹖",
  "!=﹗",
  "%=٪﹪",
  "@=﹫",
  "-=\u2010\u2011\u2012\u2013\u2014\u2015\u2212﹣",
];

/** @type {Map<string, string>} */
export const DIGITS = new Map();
for (const zero of ZEROS) {
  for (let digit = 0; digit < 10; digit++) {
    DIGITS.set(String.fromCharCode(zero.charCodeAt(0) + digit), `${digit}`);
  }
}
const TABLE = new Map(DIGITS);
for (let code = 0x21; code <= 0x7e; code++) {
  TABLE.set(String.fromCharCode(code + FULL_WIDTH_OFFSET), String.fromCharCode(code));
}
for (const [plain, , ...forms] of SIGNS) {
  for (const one of forms) TABLE.set(one, plain);
}

/**
 * Return a copy of the same length, with ASCII digits, signs, spaces and full-width letters.
 * A match's offsets apply to the original, which is what gets stored and shown.
 * @param {string} text never a password, token or address
 */
export function foldSigns(text) {
  return text.replace(/[^ -~]/g, (char) => TABLE.get(char) ?? char);
}
