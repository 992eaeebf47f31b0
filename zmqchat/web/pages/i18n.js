/**
 * What the pages say, in the language of whoever reads it.
 *
 * The language is the one the person chose here before, else the first that their browser asks for
 * and the pages speak. It can be changed at any time: the HTML is filled anew, and whoever has
 * words on the screen of its own watches.
 *
 * Only the words of that language are loaded. The server guesses which they are and names them in
 * the page's head, so that they are there when they are asked for here.
 *
 * @typedef {string | {one?: string, other: string}} Phrase
 * @typedef {keyof typeof import("./i18n/en.js").phrases} Key
 * @typedef {Readonly<Record<Key, Phrase>>} Phrases
 * @typedef {Record<string, string | number>} Values
 */

import { ofBrowser } from "./ui/storage.js";

const CHOICE = "zmqchat-language";

/** @type {Readonly<Record<string, () => Promise<{phrases: Phrases}>>>} */
const DICTIONARIES = Object.freeze({
  zh: () => import("./i18n/zh.js"),
  en: () => import("./i18n/en.js"),
});
const DEFAULT = "en";
const UNFILLED = "unfilled"; // hides the page: nobody is to see it without words

/** @type {(() => void)[]} */
const watchers = [];
let language = DEFAULT;
let locale = DEFAULT;
let plurals = new Intl.PluralRules(DEFAULT);
let numbers = new Intl.NumberFormat(DEFAULT);
/** @type {Phrases} */
let phrases;
let wanted = DEFAULT; // whose words are waited for
/** @type {Partial<Record<Key, Record<string, string>>>} what a site says instead, by language */
let own = {};

await speak(chosen());

/** @returns {Record<string, string>} what each language calls itself */
export function languages() {
  const named = Object.keys(DICTIONARIES).map((code) => {
    return [code, new Intl.DisplayNames(code, { type: "language" }).of(code)];
  });
  return Object.fromEntries(named);
}

/** The language in use. */
export function spoken() {
  return language;
}

/** How dates and names are written and sorted in it, as the browser's own region does. */
export function localeInUse() {
  return locale;
}

/**
 * @param {Key} key
 * @param {Values} [values] for the places in the phrase; `count` also chooses its form
 */
export function say(key, values = {}) {
  const phrase = own[key]?.[language] || phrases[key];
  const form = typeof phrase === "string" ? phrase : chosenForm(phrase, values.count);
  return form.replace(/\{(\w+)\}/g, (_place, name) => written(values[name]));
}

/**
 * Say some things as a site does.
 * @param {Partial<Record<Key, Record<string, string>>>} texts by language
 */
export function sayInstead(texts) {
  own = texts;
  fill();
}

/**
 * Say something whose key comes from elsewhere.
 * @param {string} key
 * @returns {string | null} null if there are no words for it
 */
export function sayIfKnown(key) {
  return key in phrases ? say(/** @type {Key} */ (key)) : null;
}

/**
 * Make a writer of dates that keeps to the language in use. (Making a format takes a while.)
 * @param {Intl.DateTimeFormatOptions} options
 * @returns {(moment: Date) => string}
 */
export function formatted(options) {
  let format = new Intl.DateTimeFormat(locale, options);
  watchLanguage(() => {
    format = new Intl.DateTimeFormat(locale, options);
  });
  return (moment) => format.format(moment);
}

/** @param {() => void} changed called after each change of the language */
export function watchLanguage(changed) {
  watchers.push(changed);
}

/**
 * Change the language as soon as its words are here, and remember it.
 * @param {string} code
 * @returns {Promise<boolean>} whether they came
 */
export async function chooseLanguage(code) {
  try {
    await speak(code);
  } catch (error) {
    if (error instanceof TypeError) return false; // what a browser says of a module it cannot get
    throw error;
  }
  ofBrowser.remember(CHOICE, language);
  for (const changed of watchers) changed();
  return true;
}

/** @param {string} code */
async function speak(code) {
  wanted = code;
  const dictionary = await DICTIONARIES[code]();
  if (wanted !== code) return; // another one was chosen meanwhile
  phrases = dictionary.phrases;
  language = code;
  locale = navigator.languages.find((tag) => languageOf(tag) === code) ?? foreignLocale(code);
  plurals = new Intl.PluralRules(code);
  numbers = new Intl.NumberFormat(locale, { useGrouping: false });
  document.documentElement.lang = code === "zh" ? "zh-CN" : code;
  fill();
}

/**
 * Choose how to write dates for a person whose browser asks for other languages only: an American
 * order of day and month would mislead most of them.
 * @param {string} code
 */
function foreignLocale(code) {
  const region = new Intl.DateTimeFormat(undefined, { hour: "numeric" });
  const clock = region.resolvedOptions().hourCycle ?? "h23";
  return code === "en" ? `en-GB-u-hc-${clock}` : code;
}

function chosen() {
  const codes = [ofBrowser.recall(CHOICE), ...navigator.languages.map(languageOf)];
  return codes.find((code) => code in DICTIONARIES) ?? DEFAULT;
}

/** @param {string} tag */
function languageOf(tag) {
  return tag.split("-")[0].toLowerCase();
}

/** Put words into the HTML, wherever it asks for some. */
function fill() {
  for (const element of document.querySelectorAll("[data-words]")) {
    element.textContent = say(keyIn(element, "data-words"));
  }
  for (const element of document.querySelectorAll("[data-words-label]")) {
    element.setAttribute("aria-label", say(keyIn(element, "data-words-label")));
  }
  for (const element of document.querySelectorAll("[data-words-hint]")) {
    element.setAttribute("placeholder", say(keyIn(element, "data-words-hint")));
  }
  document.documentElement.classList.remove(UNFILLED);
}

/**
 * @param {Element} element
 * @param {string} attribute
 */
function keyIn(element, attribute) {
  return /** @type {Key} */ (element.getAttribute(attribute));
}

/**
 * @param {{one?: string, other: string}} phrase
 * @param {string | number} count
 */
function chosenForm(phrase, count) {
  return (plurals.select(Number(count)) === "one" && phrase.one) || phrase.other;
}

/** @param {string | number} value */
function written(value) {
  return typeof value === "number" ? numbers.format(value) : value;
}
