/**
 * Translates the pages into the user's language.
 *
 * When the language changes, the HTML is translated again, and modules that render text are
 * notified.
 *
 * Only the current language is loaded. The server guesses the language and preloads its catalogues:
 * the common one, and those that the page names in `<link data-texts>`.
 *
 * @typedef {string | Record<string, string>} Phrase
 * @typedef {CatalogueKey} Key a key of en.toml; the type check generates this type
 * @typedef {Readonly<Record<string, Phrase>>} Phrases
 * @typedef {Record<string, string | number>} Values
 */

import { markDirection, markNumbers } from "./direction.js";
import { isRightToLeft } from "./dom.js";
import {
  findBrowserTag,
  findLanguage,
  LANGUAGE_KEY,
  languageSettings,
  preferredTags,
} from "./language-choice.js";
import { browserStorage } from "./browser/storage.js";

const { offered, fallback, custom } = languageSettings;

export const DEFAULT_LANGUAGE = "en";
const NUMERIC_LOCALE = "en-GB"; // fallback date format: day/month/year and a 24-hour clock
const RTL_LETTER = /[\u0590-\u08ff]/;
const HIDDEN_CLASS = "unfilled"; // hides the page until it is translated

/** @type {(() => void)[]} */
const watchers = [];
let language = DEFAULT_LANGUAGE;
let locale = DEFAULT_LANGUAGE;
let pluralRules = new Intl.PluralRules(DEFAULT_LANGUAGE);
let numberFormat = new Intl.NumberFormat(DEFAULT_LANGUAGE);
/** @type {Phrases} */
let phrases;
let requested = DEFAULT_LANGUAGE; // the language being loaded
/** @type {Partial<Record<Key, string>>} a site's custom texts, used in every language */
let overrides = {};

await loadLanguage(preferredTags().map(findLanguage).find(Boolean) ?? fallback);

/** @returns {Record<string, string>} the native name of each language */
export function languages() {
  return Object.fromEntries(Object.entries(offered).map(([code, [name]]) => [code, name]));
}

/** Return the code of the current language. */
export function currentLanguage() {
  return language;
}

/** Return the locale for dates and sorting: the current language with the browser's region. */
export function currentLocale() {
  return locale;
}

/**
 * Translate a key.
 * @param {Key} key
 * @param {Values} [values] placeholder values; `count` also selects the plural form
 */
export function t(key, values = {}) {
  const phrase = overrides[key] || phrases[key];
  const form = typeof phrase === "string" ? phrase : getPlural(phrase, values.count);
  return form.replace(/\{(\w+)\}/g, (_match, name) => formatValue(values[name]));
}

/** @param {number} count written in the digits of the current locale */
export function formatCount(count) {
  return numberFormat.format(count);
}

/**
 * Override phrases with a site's custom texts.
 * @param {Partial<Record<Key, string>>} texts
 */
export function overridePhrases(texts) {
  overrides = texts;
  translateDocument();
}

/**
 * Translate a key that is only known at run time.
 * @param {string} key
 * @param {Values} [values]
 * @returns {string | null} null if there is no translation
 */
export function translateIfKnown(key, values = {}) {
  return key in phrases ? t(/** @type {Key} */ (key), values) : null;
}

/**
 * Create a date formatter for the current language. Formatters are slow to create, so the
 * instance is reused until the language changes.
 * @param {Intl.DateTimeFormatOptions} options
 * @returns {(date: Date) => string}
 */
export function dateFormatter(options) {
  let format = createDateFormat(options);
  watchLanguage(() => {
    format = createDateFormat(options);
  });
  return (date) => format.format(date);
}

/** @param {Intl.DateTimeFormatOptions} options */
function createDateFormat(options) {
  if (hasLocaleData()) return new Intl.DateTimeFormat(locale, options);
  const { dateStyle, month, weekday, timeStyle, hour } = options;
  return new Intl.DateTimeFormat(NUMERIC_LOCALE, {
    dateStyle: (dateStyle || month || weekday) && "short",
    timeStyle: (timeStyle || hour) && "short",
  });
}

/**
 * @param {string[]} items
 * @param {"narrow" | "long"} style the long style always has "and" before the last item
 */
export function formatList(items, style = "narrow") {
  return hasLocaleData() ? new Intl.ListFormat(locale, { style }).format(items) : items.join(", ");
}

/** Whether the browser has data for the locale. Chrome lacks Icelandic, Irish and Maltese. */
function hasLocaleData() {
  return Intl.DateTimeFormat.supportedLocalesOf(locale).length > 0;
}

/** @param {() => void} onChanged called after each language change */
export function watchLanguage(onChanged) {
  watchers.push(onChanged);
}

/**
 * Load a language, switch to it and save the choice.
 * @param {string} tag
 * @returns {Promise<boolean>} whether the language could be loaded
 */
export async function chooseLanguage(tag) {
  const code = findLanguage(tag) ?? fallback;
  try {
    await loadLanguage(code);
  } catch (error) {
    if (error instanceof TypeError) return false; // the module could not be fetched
    throw error;
  }
  if (language === code) browserStorage.set(LANGUAGE_KEY, tag);
  for (const onChanged of watchers) onChanged();
  return true;
}

/** @param {string} code */
async function loadLanguage(code) {
  requested = code;
  const links = [...document.querySelectorAll("link[data-texts]")];
  const prefixes = ["", ...links.map((link) => `${link.getAttribute("data-texts")}-`)];
  // The preload link gives the folder, whether or not this module runs in a bundle.
  const { href } = /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=modulepreload]"));
  const catalogues = await Promise.all(
    prefixes.map((prefix) => import(new URL(`${prefix}${code}.js`, href).href)),
  );
  if (requested !== code) return; // another language was chosen in the meantime
  phrases = Object.assign({}, ...catalogues.map((catalogue) => catalogue.phrases), custom[code]);
  language = code;
  const [, lang, dir] = offered[code];
  locale = findBrowserTag(code) ?? guessLocale(lang);
  pluralRules = new Intl.PluralRules(lang);
  numberFormat = new Intl.NumberFormat(locale, { useGrouping: false });
  Object.assign(document.documentElement, { lang, dir });
  translateDocument();
}

/**
 * Choose a locale for a language that is not among the browser's preferred languages. English uses
 * en-GB, because the US month-day order would confuse most of these users.
 * @param {string} code
 */
function guessLocale(code) {
  const format = new Intl.DateTimeFormat(undefined, { hour: "numeric" });
  const hourCycle = format.resolvedOptions().hourCycle ?? "h23";
  return code === DEFAULT_LANGUAGE ? `en-GB-u-hc-${hourCycle}` : code;
}

/** Translate all marked elements of the document. */
function translateDocument() {
  for (const element of document.querySelectorAll("[data-i18n]")) {
    element.textContent = t(getKey(element, "data-i18n"));
  }
  for (const element of document.querySelectorAll("[data-i18n-label]")) {
    element.setAttribute("aria-label", t(getKey(element, "data-i18n-label")));
  }
  for (const element of document.querySelectorAll("[data-i18n-placeholder]")) {
    element.setAttribute("placeholder", t(getKey(element, "data-i18n-placeholder")));
  }
  document.documentElement.classList.remove(HIDDEN_CLASS);
}

/**
 * @param {Element} element
 * @param {string} attribute
 */
function getKey(element, attribute) {
  return /** @type {Key} */ (element.getAttribute(attribute));
}

/**
 * @param {Record<string, string>} phrase
 * @param {string | number} count
 */
function getPlural(phrase, count) {
  return phrase[pluralRules.select(Number(count))] ?? phrase.other;
}

/** @param {string | number} value */
function formatValue(value) {
  return typeof value === "number" ? numberFormat.format(value) : isolate(value);
}

/**
 * Wrap a text in Unicode bidi isolates, like `<bdi>`, if its direction may differ from the page's.
 * Plain numbers are not wrapped: a visitor's default name contains a number, and names must not
 * contain isolates.
 * @param {string} text
 */
export function isolate(text) {
  const isMixed = (isRightToLeft() ? /\p{L}/u : RTL_LETTER).test(text);
  if (isMixed) return `\u2068${markDirection(text)}\u2069`;
  return isRightToLeft() ? markNumbers(text) : text;
}
