/** A button that copies the text of an element. */

import { copyText } from "../../ui/browser/clipboard.js";
import { icon, make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { button } from "./parts.js";

const COPIED_NOTICE_MS = 3000;

/**
 * @param {string} label
 * @param {HTMLElement} source the element whose text is copied
 * @param {"" | "light" | "quiet"} [style]
 */
export function copyButton(label, source, style = "light") {
  const text = make("span", "", label);
  text.setAttribute("aria-live", "polite");
  const element = button(icon("copy"), copy, style);
  element.append(text);
  return element;

  function copy() {
    const isCopied = copyText(source);
    if (!isCopied) source.scrollIntoView({ block: "center" });
    text.textContent = t(isCopied ? "form.copied" : "form.copy_manually");
    setTimeout(() => (text.textContent = label), COPIED_NOTICE_MS);
  }
}
