/**
 * Matches the user's languages to those that are available.
 *
 * @typedef {object} LanguageSettings The settings provided by web/localization.py.
 * @property {Record<string, string[]>} offered the available languages by code, each as
 *   [name, locale, direction, ...aliases]
 * @property {string[]} requested language tags from the widget tag, the host page and the site
 * @property {string} fallback
 * @property {Record<string, import("../i18n.js").Phrases>} custom the installation's own texts
 */

import { metaContent } from "./dom.js";
import { browserStorage } from "./storage.js";

export const LANGUAGE_KEY = "zmqchat-language"; // storage key of the user's own choice

/** @type {LanguageSettings} */
export const languageSettings = JSON.parse(metaContent("zmqchat-languages"));

/**
 * Return the user's language tags in order of preference. A tag without a region, such as "de", is
 * replaced by the browser's tag for that language, such as "de-CH".
 */
export function preferredTags() {
  const tags = [browserStorage.get(LANGUAGE_KEY), ...languageSettings.requested].filter(Boolean);
  const regional = tags.map((tag) => (!tag.includes("-") && findBrowserTag(tag)) || tag);
  return [...regional, ...navigator.languages];
}

/** @param {string} code @returns {string | undefined} the browser's tag for an offered language */
export function findBrowserTag(code) {
  return navigator.languages.find((tag) => findLanguage(tag) === code);
}

/**
 * Find the offered language for a tag, using the RFC 4647 lookup algorithm.
 * @param {string} tag
 */
export function findLanguage(tag) {
  const { offered } = languageSettings;
  const codes = Object.keys(offered);
  for (const subtags = tag.toLowerCase().split("-"); subtags.length > 0; subtags.pop()) {
    const prefix = subtags.join("-");
    if (codes.includes(prefix)) return prefix;
    const aliased = codes.find((code) => offered[code].slice(3).includes(prefix));
    if (aliased) return aliased;
  }
  return undefined;
}

/**
 * Return the available tag that best matches `preferred`: an exact match, then the same language
 * and script, then the same language.
 * @param {string[]} available
 * @param {string} preferred
 * @returns {string | undefined}
 */
export function closestTag(available, preferred) {
  const { language, script } = parseTag(preferred);
  const related = available.filter((tag) => parseTag(tag).language === language).sort();
  const exact = related.find((tag) => tag.toLowerCase() === preferred.toLowerCase());
  return exact ?? related.find((tag) => parseTag(tag).script === script) ?? related[0];
}

/** @param {string} tag @returns {{language?: string, script?: string}} */
export function parseTag(tag) {
  try {
    return new Intl.Locale(tag.replace(/^no\b/i, "nb")).maximize(); // Norwegian has two tags
  } catch (error) {
    if (error instanceof RangeError) return { language: tag };
    throw error;
  }
}
