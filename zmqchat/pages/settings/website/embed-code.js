/** The script tag that embeds the chat, and a link that e-mails the tag to a developer. */

import { IS_LOCALHOST } from "../../shell/forms/local-address.js";
import { disclosure, codeBlock, link, panel } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { installation } from "../cards.js";
import { COPY_TO_SERVER, INSTALL_ON_SERVER, buildWidgetTag } from "./code-samples.js";

/** @param {import("../cards.js").Card} site */
export function makeEmbedCode(site) {
  return codeBlock(buildWidgetTag(location.origin, site.item));
}

/** @param {HTMLElement} code */
export function makeDeveloperLink(code) {
  const subject = encodeURIComponent(t("code.subject"));
  const warning = IS_LOCALHOST ? [t("code.local_mail", { address: location.origin })] : [];
  const text = [...warning, t("code.instructions"), code.textContent].join("\n\n");
  const body = encodeURIComponent(text.replaceAll("\n", "\r\n"));
  return link(t("code.send"), `mailto:?subject=${subject}&body=${body}`);
}

/** @returns {Node[]} a warning if customers cannot reach the address in the code */
export function makeLocalhostWarning() {
  if (!IS_LOCALHOST) return [];
  if (installation.inContainer) {
    const advice = t("code.local_container", { guide: "docs/operators/containers.md" });
    return [panel(t("code.local_title"), make("p", "", advice))];
  }
  const preparation = disclosure(
    t("code.prepare"),
    make("p", "", t("code.prepare_hint")),
    codeBlock(COPY_TO_SERVER),
    codeBlock(INSTALL_ON_SERVER),
  );
  return [panel(t("code.local_title"), make("p", "", t("code.local")), preparation)];
}
