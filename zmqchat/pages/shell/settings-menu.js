/** The menu of the settings, which only admins see. It marks the current page, and problems. */

import { NO_AUTH, rethrowUnexpected, sendRequest } from "../client/rest.js";
import { byId, icon } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

const TIMEOUT_MS = 15_000;
export const CHANNELS_PATH = "/settings/channels";
export const INTEGRATIONS_PATH = "/settings/integrations";
/** @type {Record<string, string>} the page that explains a problem; by default, the channels */
const PAGE_BY_SERVICE = {
  push: "/settings/alerts",
  group_chat: "/settings/alerts",
  model: "/settings/replies",
  assist: INTEGRATIONS_PATH,
  orders: INTEGRATIONS_PATH,
  webhook: INTEGRATIONS_PATH,
  disk: "/settings/data",
  backup: "/settings/data",
  sso: "/settings/sign-in",
};

const menu = byId("settings-nav", HTMLElement);

/**
 * @param {string} path the address of the menu's current entry
 * @param {string} [tabPath] the address of the current tab, on a page with tabs
 */
export function showMenu(path, tabPath = path) {
  menu.hidden = false;
  menu.querySelector(`[href="${path}"]`)?.setAttribute("aria-current", "page");
  const tab = document.querySelector(`.settings-tabs [href="${tabPath}"]`);
  tab?.setAttribute("aria-current", "page");
  tab?.parentElement?.removeAttribute("hidden");
}

/** @param {{kind: string, isProblem: boolean}[]} services */
export function markProblems(services) {
  const problems = services.filter(({ isProblem }) => isProblem);
  const paths = problems.map(({ kind }) => PAGE_BY_SERVICE[kind] ?? CHANNELS_PATH);
  for (const entry of menu.querySelectorAll("a")) {
    const mark = entry.querySelector(".icon-broken");
    if (!paths.includes(entry.pathname)) mark?.remove();
    else if (!mark) entry.append(makeMark());
  }
}

/**
 * Mark the problems once, on a page that does not watch the services.
 * @param {import("../client/credentials.js").Credentials} credentials
 */
export async function loadProblems(credentials) {
  const auth = credentials.authFor(location.origin) ?? NO_AUTH;
  const request = { path: "/api/services", timeoutMs: TIMEOUT_MS };
  try {
    markProblems((await sendRequest(location.origin, request, auth)).data);
  } catch (error) {
    rethrowUnexpected(error);
  }
}

function makeMark() {
  const mark = icon("broken");
  mark.setAttribute("role", "img");
  mark.setAttribute("aria-label", t("health.problems"));
  return mark;
}
