/**
 * Removes the name placeholders from a saved reply, so that it is correct for a customer without a
 * name. The words here are rules for the reply's language, not texts of the page.
 */

import { replacePlaceholders } from "../../shell/replies/reply-text.js";

const NAME = "\ufdd0"; // a noncharacter, which `removeName` writes for each name without a fallback
// Words before a name that cannot stand alone.
const TITLES = [
  "dear|mrs?|ms|mx|miss|dr",
  "liebe[rs]?|sehr geehrter?|herrn?|frau",
  "cher|chère|monsieur|madame|mme",
  "estimad[oa]|querid[oa]|prezad[oa]|car[oa]|gentile|señora?|senhora?|signora?|sra?",
  "beste|geachte|heer|mevrouw|kära|kjære|kære",
  "szanown[ya]|drog[ia]|pani[e]?|vážen[ýá]",
  "sayın|sevgili|değerli",
  "уважаем(?:ый|ая)|дорог(?:ой|ая)|шановн(?:ий|а)|αγαπητ[έή]",
  "عزيزي|عزيزتي|السيدة?|يا|प्रिय|প্রিয়",
  "kính gửi|anh|chị|yth|bapak|ibu|kak",
].join("|");
// A title may list its forms, as in "Estimado/a", "Liebe(r)" and "Mr/Ms".
const TITLE = String.raw`(?:${TITLES})\.?(?:\(\p{L}{1,3}\)|\/\p{L}{1,10}\.?)?[ \t]+`;
const BEFORE = String.raw`(?:${TITLE})*(?:[尊親亲][敬愛爱]的[ \t]*)?`;
// The same after a name.
const AFTER = String.raw`(?:[ \t]*\/?(?:先生|女士|小姐|(?:bey|hanım|जी|היקרה?)(?![\p{L}\p{M}])))*`;
const PUNCTUATION = "[,，、،:：!！.。]";

const LEADING_NAME = new RegExp(
  String.raw`^([ \t]*)${BEFORE}${NAME}${AFTER}[ \t]*${PUNCTUATION}?\s*([¿¡]?.?)`,
  "gimu",
);
const INLINE_NAME = new RegExp(
  String.raw`(?:(?:[,，、،]?[ \t]+|[,，、،])${BEFORE})?${NAME}${AFTER}`,
  "giu",
);

/**
 * @type {[RegExp, string][]} Honorifics that are part of the sentence, each with the polite word
 *   for "customer" that replaces it together with the name.
 */
const HONORIFICS = [
  [new RegExp(String.raw`${NAME}[ \t　]*(?:様|さま|さん|殿)`, "giu"), "お客様"],
  [new RegExp(String.raw`${NAME}[ \t]*(?:고객님|님|씨)`, "giu"), "고객님"],
  [new RegExp(String.raw`คุณ[ \t]*${NAME}`, "giu"), "คุณลูกค้า"],
];

/**
 * @param {string} text
 * @param {string} language
 */
export function removeName(text, language) {
  const uniform = replacePlaceholders(text, ({ kind, fallback, typed }) =>
    kind === "agent" || fallback ? typed : NAME,
  );
  return HONORIFICS.reduce((result, [pattern, word]) => result.replace(pattern, word), uniform)
    .replace(LEADING_NAME, (_match, indent, next) => indent + toCapital(next, language))
    .replace(INLINE_NAME, "");
}

/**
 * @param {string} letter
 * @param {string} language
 */
function toCapital(letter, language) {
  if (/\p{sc=Geor}/u.test(letter)) return letter; // Georgian sentences start without a capital
  return letter.toLocaleUpperCase(/^(?:tr|az)\b/i.test(language) ? "tr" : "en"); // i becomes İ
}
