/** The choice of a well-known e-mail provider, which saves typing its server. */

import { segmentedControl } from "../../shell/forms/controls.js";
import { setAriaLabel } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

export const OTHER = "other";
/** @type {Record<string, string>} */
export const SECURITY_NAMES = { starttls: "STARTTLS", tls: "SSL/TLS" };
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
  /** @type {Parameters<typeof tileControl>[0]} */
  const tiles = Object.entries(PROVIDERS).map(([server, { name }], index) => {
    return [server, name, t(index === 0 ? "email.workspace" : "email.with_app_password")];
  });
  return tileControl([...tiles, [OTHER, t("email.elsewhere"), t("email.any_server")]]);
}

/** @param {[value: string, name: string, note: string][]} tiles */
export function tileControl(tiles) {
  const control = segmentedControl(tiles.map(([value, name]) => [value, name]));
  const { element } = control;
  element.className = "providers";
  element.setAttribute("role", "radiogroup");
  setAriaLabel(element, t("email.where"));
  tiles.forEach(([, , note], index) => element.children[index].append(make("small", "", note)));
  return control;
}

export function securityControl() {
  return segmentedControl([...Object.entries(SECURITY_NAMES), ["none", t("email.unencrypted")]]);
}
