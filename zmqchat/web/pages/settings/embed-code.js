/** The script tag that embeds the chat, and ways to share it. */

import { IS_LOCAL } from "../forms/local-address.js";
import { codeBlock, link, panel } from "../forms/parts.js";
import { make } from "../ui/dom.js";
import { t } from "../i18n.js";
import { widgetTag } from "./code-samples.js";

/** @param {import("./cards.js").Card} site */
export function embedCode(site) {
  return codeBlock(widgetTag(location.origin, site.item));
}

/** @param {HTMLElement} code */
export function developerLink(code) {
  const subject = encodeURIComponent(t("code.subject"));
  const warning = IS_LOCAL ? [t("code.local_mail", { address: location.origin })] : [];
  const text = [...warning, t("code.instructions"), code.textContent].join("\n\n");
  const body = encodeURIComponent(text.replaceAll("\n", "\r\n"));
  return link(t("code.send"), `mailto:?subject=${subject}&body=${body}`);
}

/** @returns {Node[]} a warning if customers cannot reach the address in the code */
export function localAddressWarning() {
  return IS_LOCAL ? [panel(t("code.local_title"), make("p", "", t("code.local")))] : [];
}
