/** The "Add a channel" button and its menu. */

import { Menu, makeMenuItem } from "../../ui/menu.js";
import { icon, make, pathIcon } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCards } from "../cards.js";
import { NEW_MAILBOX_PATH } from "../mailboxes/links.js";
import { messengerPath } from "../messengers/account.js";
import { askForSite } from "../website/sites.js";

/** @param {import("../messengers/account.js").Kind[]} kinds */
export function makeAddChannelButton(kinds) {
  const opener = Object.assign(make("button", "light", icon("add"), t("overview.add")), { id: "add-channel" });
  const addSite = getCards("site").length > 0 ? askForSite : () => location.assign("/settings/website");
  const items = [
    makeMenuItem("website", t("website.title"), addSite),
    makeLink(icon("envelope"), t("pages.mail"), NEW_MAILBOX_PATH),
    ...kinds.map((kind) => makeLink(pathIcon(kind.icon), kind.title, messengerPath({ kind: kind.name }))),
  ];
  new Menu(opener, make("div", "", ...items));
  return opener;
}

/**
 * @param {Node} symbol
 * @param {string} label
 * @param {string} href
 */
function makeLink(symbol, label, href) {
  return Object.assign(make("a", "", symbol, make("span", "", label)), { href });
}
