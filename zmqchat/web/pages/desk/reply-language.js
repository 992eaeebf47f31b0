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
  const readable = all.filter((tag) => scripts.includes(getScript(tag)));
  const tags = readable.length > 0 ? readable : all;
  return texts[findClosest(tags, language) ?? findClosest(tags, "en") ?? tags[0]] ?? "";
}

/**
 * @param {string[]} tags
 * @param {string} preferred
 */
function findClosest(tags, preferred) {
  const related = tags.filter((tag) => baseLanguage(tag) === baseLanguage(preferred)).sort();
  return related.find((tag) => tag.toLowerCase() === preferred.toLowerCase()) ?? related.shift();
}

/** @param {string} tag */
function baseLanguage(tag) {
  return tag.split("-")[0].toLowerCase();
}

/** @param {string} tag */
function getScript(tag) {
  return new Intl.Locale(baseLanguage(tag)).maximize().script ?? "";
}
