/**
 * Controls for a mailbox's old mail, site and team.
 *
 * @typedef {import("../../shell/forms/controls.js").Control} Control
 */

import { input, menuControl } from "../../shell/forms/controls.js";
import { row, setAriaLabel } from "../../shell/forms/parts.js";
import { serverNow } from "../../ui/browser/clock.js";
import { t } from "../../ui/i18n.js";
import { getCards } from "../cards.js";
import { teamName } from "../teams/teams.js";
import { siteName } from "../website/sites.js";

const DAY_MS = 86_400_000;

/** @returns {Control} a control whose value is a date, or null to leave old mail alone */
export function sinceControl() {
  const menu = menuControl([false, true], (isOn) => t(isOn ? "mailbox.old_from" : "mailbox.old_leave"));
  const date = input({ type: "date", required: true, max: getDate(0) });
  setAriaLabel(menu.element, t("mailbox.old"));
  setAriaLabel(date, t("mailbox.old_from"));
  const showDate = () => (date.hidden = date.disabled = !menu.get());
  menu.element.addEventListener("change", showDate);
  const element = row(menu.element, date);
  element.classList.add("mailbox-since");
  return {
    element,
    get: () => (menu.get() ? date.value : null),
    set(value) {
      menu.set(Boolean(value));
      date.value = value ?? getDate(7);
      showDate();
    },
  };
}

/**
 * @param {import("../cards.js").Values} values of a mailbox
 * @returns {[path: string, label: string, control: Control][]} those that offer a choice
 */
export function listRoutingControls({ site, team }) {
  const [sites, teams] = ["site", "team"].map((section) => getCards(section).map(({ item }) => item));
  /** @type {ReturnType<typeof listRoutingControls>} */
  const controls = [];
  if (sites.length > 1 || (site && site !== sites[0])) {
    controls.push(["site", t("website.title"), menuControl(sites.length > 0 ? sites : [null], describeSite)]);
  }
  if (teams.length > 0 || team) {
    const menu = menuControl([null, ...teams], (id) => (id ? teamName(id) : t("mailbox.no_team")));
    controls.push(["team", t("team.title"), menu]);
  }
  return controls;
}

/** @param {string | null} id */
function describeSite(id) {
  const card = getCards("site").find(({ item }) => item === id);
  return card ? siteName(card) : (id ?? t("form.empty"));
}

/** @param {number} daysAgo */
function getDate(daysAgo) {
  return new Date(serverNow() - daysAgo * DAY_MS).toISOString().slice(0, 10);
}
