/**
 * The header of the agents' pages (app-header.html): page links and the account menu.
 *
 * @typedef {import("../client/protocol.js").Account} Account
 */

import { staffName } from "./staff-name.js";
import { watchSignOut } from "./agent.js";
import { watchBlockedSound } from "./blocked-sound.js";
import { Standby } from "./standby.js";
import { accessProxy } from "../client/access-proxy.js";
import { hasLeadAccess } from "../net/account.js";
import { makeAvatar, updateAvatar } from "../ui/avatar.js";
import "../ui/cut-text.js";
import { byId } from "../ui/dom.js";
import { activatePreferencesMenu } from "../ui/preferences-menu.js";

const SETTINGS_SECTIONS = ["team", "read-log"]; // for admins, these pages are part of the settings
const phone = matchMedia("(max-width: 640px)"); // as in app-header.css

/**
 * Fill in the header, and show the elements that the account's role allows.
 * @param {Account | null} account null in open mode (no authentication)
 * @param {import("./agent.js").DeskSession} [session] passed only by the desk page
 * @param {import("./standby.js").Failover} [failover]
 */
export function activateAppHeader(account, session, failover) {
  activatePreferencesMenu();
  const section = location.pathname.split("/")[1];
  const paths = [`/${section}`, SETTINGS_SECTIONS.includes(section) ? "/settings" : ""];
  for (const link of document.querySelectorAll(".app-header a")) {
    if (paths.includes(link.getAttribute("href") ?? "/")) link.setAttribute("aria-current", "page");
  }
  if (!account?.auditor) watchBlockedSound();
  if (account === null) return;
  watchAccessProxy();
  showForRole(account);
  showAccount(account);
  placeStatus();
  phone.addEventListener("change", placeStatus);
  watchSignOut(account, (session ?? new Standby(account, failover)).connection, session);
}

/** Offer a reload, which leads to the proxy's sign-in, while an access proxy turns requests away. */
function watchAccessProxy() {
  accessProxy.onSession = (hasEnded) => byId("proxy-session", HTMLElement).toggleAttribute("hidden", !hasEnded);
  byId("proxy-reload", HTMLElement).addEventListener("click", () => location.reload());
}

/** On phones the status is a dot on the agent's picture, and its button is in the menu. */
function placeStatus() {
  const button = byId("away", HTMLElement);
  if (phone.matches) byId("agent", HTMLElement).after(button);
  else byId("settings-button", HTMLElement).parentElement?.before(button);
}

/**
 * Show or hide the page's `.for-admins`, `.for-leads` and `.for-leads-only` elements.
 * @param {Account} account
 */
export function showForRole(account) {
  const [isAdmin, isLead] = [account.role === "admin", hasLeadAccess(account)];
  const access = { ".for-admins": isAdmin, ".for-leads": isLead, ".for-leads-only": isLead && !isAdmin };
  for (const [selector, isAllowed] of Object.entries(access)) {
    for (const element of document.querySelectorAll(selector)) {
      element.toggleAttribute("hidden", !isAllowed);
    }
  }
}

/** @param {Pick<Account, "user" | "displayName" | "picture">} account */
export function showAccount({ user, displayName, picture }) {
  const avatar = makeAvatar();
  updateAvatar(avatar, { account: user, displayName: staffName(displayName), picture });
  byId("settings-button", HTMLElement).replaceChildren(avatar);
  byId("agent", HTMLElement).textContent = staffName(displayName);
  byId("account-menu", HTMLElement).hidden = false;
}
