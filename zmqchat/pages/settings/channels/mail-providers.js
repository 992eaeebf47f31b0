/** The choice of a well-known e-mail provider, which saves typing its server. */

import { segmentedControl } from "../../shell/forms/controls.js";
import { setAriaLabel } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

export const OTHER = "other";
/**
 * Providers by their server. All take the address as the user name, and an app password.
 * @type {Record<string, {name: string, helpUrl: string}>}
 */
export const PROVIDERS = {
  "smtp.gmail.com:587": { name: "Gmail", helpUrl: "https://support.google.com/accounts/answer/185833" },
  "smtp.mail.me.com:587": { name: "iCloud", helpUrl: "https://support.apple.com/en-us/102654" },
  "smtp.fastmail.com:465": {
    name: "Fastmail",
    helpUrl: "https://www.fastmail.help/hc/en-us/articles/360058752854",
  },
  "smtp.qq.com:465": { name: "QQ", helpUrl: "https://service.mail.qq.com/detail/0/75" },
  "smtp.163.com:465": { name: "163", helpUrl: "https://help.mail.163.com/" },
};

/** @param {string | null} server */
export function findProvider(server) {
  return server && (server in PROVIDERS ? server : OTHER);
}

/** A control whose value is the server of a provider, `OTHER`, or null before the user chooses. */
export function providerControl() {
  /** @type {import("../../shell/forms/controls.js").Options} */
  const options = Object.entries(PROVIDERS).map(([server, { name }]) => [server, name]);
  const control = segmentedControl([...options, [OTHER, t("email.elsewhere")]]);
  const { element } = control;
  element.className = "providers";
  element.setAttribute("role", "radiogroup");
  setAriaLabel(element, t("email.where"));
  const notes = [t("email.workspace"), ...options.slice(1).map(() => t("email.with_app_password"))];
  for (const [index, label] of [...element.children].entries()) {
    label.append(make("small", "", notes[index] ?? t("email.any_server")));
  }
  return control;
}
