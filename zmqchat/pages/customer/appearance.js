/**
 * Applies a site's appearance: colour, name, logo, greeting and theme.
 *
 * A site sets one colour. To derive the palette, that colour is mixed with black or white until
 * text reaches the WCAG 2 contrast ratio of 4.5:1.
 *
 * @typedef {object} Appearance Omitted properties keep their defaults.
 * @property {string} [colour] "#rrggbb"
 * @property {string} [name]
 * @property {string} [logo] image URL
 * @property {Record<string, string>} [greeting] greeting texts by language
 * @property {"system" | "light" | "dark"} [theme]
 *
 * @typedef {number[]} Rgb Colour channels, each from 0 to 255.
 */

import { metaContent } from "../ui/dom.js";
import { setDefaultTheme } from "../ui/theme.js";
import { overridePhrases } from "../ui/i18n.js";
import { site } from "./site-settings.js";

const MIN_CONTRAST = 4.5;
// Dark backgrounds need more contrast, or coloured text looks disabled.
const MIN_DARK_CONTRAST = 6.5;
const BLACK = [0, 0, 0];
const WHITE = [255, 255, 255];
const BACKGROUNDS = Object.freeze({ light: [241, 242, 245], dark: [27, 29, 35] }); // see tokens.css

/** @type {Map<string, CSSRule>} the rule that was added to each style sheet */
const insertedRules = new Map();

/**
 * Apply the settings of the site that the node has put into this page.
 * @param {Appearance} [appearance] the widget's appearance, which overrides the site's
 */
export function applySiteSettings(appearance = {}) {
  Object.assign(site, JSON.parse(metaContent("zmqchat-site")));
  // The widget sends `data-greeting` as identical "en" and "zh" texts. That greeting is meant for
  // every language, so also use it for the site's language.
  const { en, zh } = appearance.greeting ?? {};
  if (en && en === zh) appearance.greeting = { [site.language]: en, ...appearance.greeting };
  const overrides = Object.fromEntries(Object.entries(appearance).filter(([, value]) => value));
  applyAppearance({ ...JSON.parse(metaContent("zmqchat-look")), ...overrides });
  const icon = /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=icon]"));
  if (site.logo && parent === window) Object.assign(icon, { type: "", href: site.logo });
  if (!site.privacyUrl) return;
  for (const link of document.querySelectorAll("a.privacy-link")) {
    Object.assign(link, { href: site.privacyUrl, hidden: false });
  }
}

/** @param {Appearance} appearance replaces the previous one */
export function applyAppearance({ colour, name, logo, greeting, theme }) {
  const declarationsFor = (/** @type {Rgb} */ background) =>
    colour ? palette(parseHex(colour), background) : "";
  setRule("tokens", (logo ? `--logo:${cssUrl(logo)};` : "") + declarationsFor(BACKGROUNDS.light));
  setRule("dark", declarationsFor(BACKGROUNDS.dark));
  if (theme) setDefaultTheme(theme);
  Object.assign(site, { name, logo, greeting });
  overridePhrases({ "service.name": name, "mail.title": name });
  document.documentElement.classList.toggle("own-logo", Boolean(logo));
  for (const element of document.querySelectorAll(".logo")) {
    const { style } = /** @type {HTMLElement} */ (element);
    style.display = colour && !logo ? "none" : ""; // the default logo would clash with the colour
  }
}

/** @param {string} url may be percent-encoded already */
function cssUrl(url) {
  return `url("${encodeURI(url).replace(/%25([0-9a-f]{2})/gi, "%$1")}")`;
}

/**
 * Set properties of `:root` in an existing style sheet: iOS before 16.4 cannot construct sheets,
 * and the Content-Security-Policy forbids inline styles.
 * @param {string} id id of the style sheet's link element
 * @param {string} declarations
 */
function setRule(id, declarations) {
  if (!declarations && !insertedRules.has(id)) return;
  const link = /** @type {HTMLLinkElement} */ (document.getElementById(id));
  const { sheet } = link;
  if (!sheet) {
    // Browsers defer loading the dark style sheet while it is inactive.
    link.addEventListener("load", () => setRule(id, declarations), { once: true });
    return;
  }
  const hasRule = insertedRules.get(id)?.parentStyleSheet === sheet;
  if (hasRule) sheet.deleteRule(sheet.cssRules.length - 1);
  const index = sheet.insertRule(`:root{${declarations}}`, sheet.cssRules.length);
  insertedRules.set(id, sheet.cssRules[index]);
}

/**
 * Return the CSS declarations of the colours that are derived from a site's colour.
 * @param {Rgb} colour
 * @param {Rgb} background
 */
export function palette(colour, background) {
  const foreground = contrast(colour, WHITE) >= MIN_CONTRAST ? WHITE : BLACK;
  const strong = mix(colour, foreground === WHITE ? BLACK : WHITE, 0.15);
  const soft = mix(colour, background, 0.88);
  const text = ensureContrast(colour, [soft, background]);
  const colours = {
    ...{ head: colour, "head-strong": strong, "on-head": foreground, "focus-on-head": foreground },
    ...{ accent: colour, "accent-strong": strong, "on-accent": foreground },
    ...{ "accent-text": text, "accent-soft": soft, focus: text },
    ...{ own: colour, "own-waiting": strong, "on-own": foreground },
  };
  return Object.entries(colours)
    .map(([name, rgb]) => `--${name}:rgb(${rgb.join(" ")})`)
    .join(";");
}

/**
 * @param {Rgb} colour
 * @param {Rgb[]} backgrounds
 * @returns {Rgb} the closest colour that is readable on all backgrounds
 */
function ensureContrast(colour, backgrounds) {
  const target = contrast(backgrounds[0], BLACK) > contrast(backgrounds[0], WHITE) ? BLACK : WHITE;
  const minimum = target === WHITE ? MIN_DARK_CONTRAST : MIN_CONTRAST;
  for (let weight = 0; weight < 1; weight += 0.05) {
    const candidate = mix(colour, target, weight);
    if (backgrounds.every((rgb) => contrast(candidate, rgb) >= minimum)) return candidate;
  }
  return target;
}

/**
 * @param {Rgb} left
 * @param {Rgb} right
 * @param {number} weight weight of `right`, from 0 to 1
 */
function mix(left, right, weight) {
  return left.map((value, index) => Math.round(value + (right[index] - value) * weight));
}

/**
 * @param {Rgb} left
 * @param {Rgb} right
 */
export function contrast(left, right) {
  const [low, high] = [luminance(left), luminance(right)].sort((a, b) => a - b);
  return (high + 0.05) / (low + 0.05);
}

/** @param {Rgb} colour */
function luminance(colour) {
  const [red, green, blue] = colour.map((value) => {
    const channel = value / 255;
    return channel <= 0.04045 ? channel / 12.92 : ((channel + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** @param {string} text "#rrggbb" */
export function parseHex(text) {
  const number = Number.parseInt(text.slice(1), 16);
  return [number >> 16, (number >> 8) & 255, number & 255];
}
