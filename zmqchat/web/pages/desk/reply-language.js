/** Chooses the translation of a saved reply that a customer is most likely to understand. */

/** @type {[RegExp, string[]][]} letters, and the ISO 15924 scripts that use them; Latin is last */
const SCRIPTS = [
  [/[\p{sc=Hira}\p{sc=Kana}]/u, ["Jpan"]],
  [/\p{sc=Hang}/u, ["Kore"]],
  [/\p{sc=Han}/u, ["Hans", "Hant"]],
  [/\p{sc=Arab}/u, ["Arab"]],
  [/\p{sc=Cyrl}/u, ["Cyrl"]],
  [/\p{sc=Deva}/u, ["Deva"]],
  [/\p{sc=Grek}/u, ["Grek"]],
  [/\p{sc=Hebr}/u, ["Hebr"]],
  [/\p{sc=Thai}/u, ["Thai"]],
  [/\p{sc=Latn}/u, ["Latn"]],
];

/**
 * Narrow the languages down to the script of the message, then prefer the browser's, then English.
 * @param {Record<string, string>} texts translations by language tag
 * @param {{message: string, language: string}} customer latest message and browser language
 */
export function chooseText(texts, { message, language }) {
  const all = Object.keys(texts);
  const scripts = SCRIPTS.find(([letters]) => letters.test(message))?.[1] ?? [];
  const readable = all.filter((tag) => scripts.includes(scriptOf(tag)));
  const tags = readable.length > 0 ? readable : all;
  return texts[closest(tags, language) ?? closest(tags, "en") ?? tags[0]] ?? "";
}

/**
 * @param {string[]} tags
 * @param {string} wanted
 */
function closest(tags, wanted) {
  const related = tags.filter((tag) => baseOf(tag) === baseOf(wanted)).sort();
  return related.find((tag) => tag.toLowerCase() === wanted.toLowerCase()) ?? related.shift();
}

/** @param {string} tag */
function baseOf(tag) {
  return tag.split("-")[0].toLowerCase();
}

/** @param {string} tag */
function scriptOf(tag) {
  return new Intl.Locale(baseOf(tag)).maximize().script ?? "";
}
