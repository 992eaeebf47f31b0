/**
 * Controls for a channel's site and team.
 *
 * @typedef {import("../../shell/forms/controls.js").Control} Control
 */

import { menuControl } from "../../shell/forms/controls.js";
import { t } from "../../ui/i18n.js";
import { getCards } from "../cards.js";
import { teamName } from "../teams/teams.js";
import { siteName } from "../website/sites.js";

/**
 * @param {import("../cards.js").Values} values of a channel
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
