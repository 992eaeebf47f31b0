/** The links in a received e-mail. They always show where they lead, since phones have no tooltip. */

import { makeLabelledLink } from "../../chat/links.js";
import { make, makeAddress } from "../../ui/dom.js";

const ALLOWED = /^(?:https?:\/\/|mailto:|tel:)/i;
const WEB_ADDRESS = /^https?:\/\/\S+$/i;
const MAX_ADDRESS_CHARS = 80;
const MAX_PATH_CHARS = 24;

/**
 * @param {(string | HTMLElement)[]} label
 * @param {string} url
 */
export function makeMailLink(label, url) {
  const link = ALLOWED.test(url) ? makeLabelledLink("", url, { links: 1 }) : null;
  if (link === null) return [...label, ` (${url})`];
  const place = link.host.replace(/^www\./, "") || link.pathname;
  link.append(...(label.length > 0 ? label : [place]));
  const text = (link.textContent ?? "").trim().toLowerCase();
  if (text === "") return label;
  const named = text.replace(/^(?:https?:\/\/)?(?:www\.)?/, "").split(/[/?#]/)[0];
  const isSameNumber = link.protocol === "tel:" && toDigits(text) === toDigits(place);
  if (named === place.toLowerCase() || isSameNumber) return [link];
  return [link, make("span", "link-host", " (", makeAddress(place), ")")];
}

/** @param {string} text */
function toDigits(text) {
  return text.replace(/%20|\D/g, "");
}

/** @param {HTMLElement} root its long addresses keep their host, and the start of their path */
export function shortenAddresses(root) {
  for (const link of root.querySelectorAll("a")) {
    const text = link.textContent ?? "";
    if (text.length <= MAX_ADDRESS_CHARS || !WEB_ADDRESS.test(text)) continue;
    const path = link.href.slice(link.origin.length);
    if (!text.startsWith(link.origin) || path.length <= MAX_PATH_CHARS || link.firstElementChild)
      continue;
    link.title = link.href;
    link.textContent = `${text.slice(0, link.origin.length + MAX_PATH_CHARS)}…`;
  }
}
