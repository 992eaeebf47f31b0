/**
 * Fills in the placeholders in saved replies: `{name}` and `{first name}` (the customer), and
 * `{agent}`. Matching ignores case and spaces, and accepts the full-width punctuation that Chinese
 * keyboards produce. Code has no placeholders.
 *
 * If the customer has no name, `{first name|there}` becomes "there". A placeholder without a
 * fallback is removed, with its title: "Hi {name}, …" and "Hi Ms {name}, …" become "Hi, …".
 */

import { removeName } from "./nameless.js";
import { hasFormatting } from "../../chat/formatting/parse.js";
import { replacePlaceholders } from "../../shell/replies/reply-text.js";
import { foldSigns } from "../../ui/signs.js";

// A generated name such as "Visitor 469315", in any language.
const GENERATED_NAME = /^\p{L}+ ?\d{4,6}$|^\D*\d{6}\D*$/u;
// An e-mail address, a user name such as "@ann", or a text without letters, such as a phone number.
const ADDRESS = /^\S*@\S|^\P{L}*$/u;
const MAX_NAME_CHARS = 64; // the node cuts a longer address
const TITLE_OR_FAMILY_NAME = /[.,]$|^(?:mrs?|ms|dr)$/i; // or an initial
const OTHER_SCRIPT = /[^\P{L}\p{sc=Latin}\p{sc=Greek}\p{sc=Cyrillic}\p{sc=Common}]/u;

/**
 * Return the customer's name, or "" if the node shows one of her identifiers for lack of a name.
 * @param {string} shown her display name
 * @param {(string | undefined)[]} identifiers her account, and her address and handle on a channel
 */
export function ownName(shown, identifiers) {
  return identifiers.some((one) => one?.slice(0, MAX_NAME_CHARS) === shown) ? "" : shown;
}

/**
 * @param {string} text
 * @param {{name: string, agent: string}} names `name` is "" if unknown
 * @param {string} [language] the text's language tag
 */
export function fillPlaceholders(text, { name, agent }, language = "") {
  const isKnown = !ADDRESS.test(name) && !GENERATED_NAME.test(name);
  const template = isKnown ? text : removeName(text, language);
  return replacePlaceholders(template, ({ kind, fallback }) => {
    if (kind === "agent") return agent;
    if (!isKnown) return fallback;
    return withoutMarkers(kind === "firstName" ? firstName(name) : name);
  });
}

/**
 * Customers choose their names, which must not add a link or a style to an agent's answer.
 * @param {string} name
 */
export function withoutMarkers(name) {
  // A bracket could also combine with one in the saved reply.
  return name.replace(hasFormatting(name) ? /[*_\x60[\]]/g : /[\x60[\]]/g, "");
}

/**
 * Return the name for a greeting: the first word if that is known to be a given name, and otherwise
 * the full name. In other scripts, it may be the family name or half of a compound such as عبد الله.
 * @param {string} name
 */
export function firstName(name) {
  const word = name.split(/\s+/).find((part) => /\p{L}/u.test(part)) ?? name;
  return TITLE_OR_FAMILY_NAME.test(foldSigns(word)) || OTHER_SCRIPT.test(word) ? name : word;
}
