/**
 * Turns the URLs in a text into links.
 *
 * URLs must start with http:// or https:// and may contain letters of any script. Some scripts,
 * such as Chinese, put no space after a URL. Text in such a script counts as part of the URL only
 * if it starts a segment: all of "https://a.example/中文" is a link, but "https://a.example/x谢谢" ends
 * after the x. URLs that contain credentials are not linked, because they can disguise the host.
 * Only the first `MAX_LINKS` URLs are linked, because creating thousands of links would freeze the
 * page.
 */

import { make } from "../ui/dom.js";

const LETTER = "\\p{L}\\p{M}\\p{N}";
// Writing systems that do not separate words from a URL with a space.
const SCRIPTS = ["Han", "Hiragana", "Katakana", "Hangul", "Thai", "Lao", "Khmer", "Myanmar"];
const UNSPACED = `[\\u30fc${SCRIPTS.map((name) => `\\p{Script=${name}}`).join("")}]`;
const URL_CHARS = "\\w\\-.~:/?#[\\]@!$&'()*+,;=%";
const SEGMENT = `[\\-_.~/?#&+=]${UNSPACED}[${LETTER}]*`;
const URL_PATTERN = new RegExp(
  `\\bhttps?:/(?=/)(?:${SEGMENT}|[${URL_CHARS}]|(?!${UNSPACED})[${LETTER}])+`,
  "giu",
);
export const MAX_LINKS = 50;
const PUNCTUATION = /[.,;:!?'*]/;

/**
 * @param {string} text
 * @param {{links: number}} [budget] how many more links the message may have; changed in place
 * @returns {(string | HTMLAnchorElement)[]} the text split into plain parts and links
 */
export function linkify(text, budget = { links: MAX_LINKS }) {
  /** @type {(string | HTMLAnchorElement)[]} */
  const parts = [];
  let end = 0;
  for (const match of text.matchAll(URL_PATTERN)) {
    if (budget.links === 0) break;
    const address = trimPunctuation(match[0]);
    const url = parseUrl(address);
    if (url === null) continue;
    const start = match.index ?? 0;
    parts.push(text.slice(end, start), makeLink(address, url));
    end = start + address.length;
    budget.links -= 1;
  }
  parts.push(text.slice(end));
  return parts.filter((part) => part !== "");
}

/**
 * Create a link that has its own text. Its tooltip shows the target.
 * @param {string} text
 * @param {string} address
 * @param {{links: number}} budget
 * @returns {HTMLAnchorElement | null} null if it must not be linked
 */
export function makeLabelledLink(text, address, budget) {
  const url = budget.links > 0 ? parseUrl(address) : null;
  if (url === null) return null;
  budget.links -= 1;
  return Object.assign(makeLink(text, url), { title: url.href, dir: "auto", translate: true });
}

/**
 * Strip trailing punctuation that belongs to the surrounding sentence.
 * @param {string} address
 */
function trimPunctuation(address) {
  /** @type {Record<string, number>} number of unmatched closing brackets */
  const unmatched = {
    ")": countChar(address, ")") - countChar(address, "("),
    "]": countChar(address, "]") - countChar(address, "["),
  };
  let end = address.length;
  for (; end > 0; end -= 1) {
    const last = address[end - 1];
    if (last in unmatched) {
      if (unmatched[last] <= 0) break;
      unmatched[last] -= 1;
    } else if (!PUNCTUATION.test(last)) {
      break;
    }
  }
  return address.slice(0, end);
}

/**
 * @param {string} text
 * @param {string} char
 */
function countChar(text, char) {
  return text.split(char).length - 1;
}

/**
 * @param {string} address
 * @returns {URL | null} null if it must not be linked
 */
function parseUrl(address) {
  try {
    const url = new URL(address);
    return url.username || url.password ? null : url;
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return null;
  }
}

/**
 * @param {string} address
 * @param {URL} url
 */
function makeLink(address, url) {
  const anchor = make("a", "", address);
  anchor.href = url.href;
  if (url.host.includes("xn--")) anchor.title = url.host; // Punycode reveals look-alike domains
  anchor.target = "_blank";
  anchor.rel = "noopener noreferrer nofollow";
  anchor.dir = "ltr";
  anchor.translate = false;
  return anchor;
}
