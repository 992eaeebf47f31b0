/** The script tag that embeds the chat, and ways to share it. */

import { codeBlock, hint, link } from "../forms/parts.js";
import { t } from "../i18n.js";
import { widgetTag } from "./code-samples.js";

const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])$/;

/** @param {import("./cards.js").Card} site */
export function embedCode(site) {
  return codeBlock(widgetTag(location.origin, site.item));
}

/** @param {HTMLElement} code */
export function developerLink(code) {
  const subject = encodeURIComponent(t("code.subject"));
  const text = [t("code.hint"), code.textContent].join("\n\n");
  const body = encodeURIComponent(text.replaceAll("\n", "\r\n"));
  return link(t("code.send"), `mailto:?subject=${subject}&body=${body}`);
}

/** @returns {Node[]} a warning if customers cannot reach the address in the code */
export function localAddressWarning() {
  return LOOPBACK.test(location.hostname) ? [hint(t("code.local"))] : [];
}
