/** The "Inbox rules" page: who gets a conversation, when it closes, and labels. */

import { menuControl, switchControl } from "../../shell/forms/controls.js";
import { formCard, hint, link, row } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCard, getCards } from "../cards.js";
import { settingField } from "../setting.js";
import { describeRules } from "../teams/team-rules.js";
import { teamName } from "../teams/teams.js";
import { makeAssignmentCard } from "./assignment.js";
import { makeClosingCard } from "./closing.js";
import { makeLabelsCard } from "./labels.js";
import { makeTargetsCard } from "./targets.js";

export function makeRulesPage() {
  const routing = getCards("team").length > 0 ? [makeRoutingCard()] : [];
  return { cards: [makeTargetsCard(), ...routing, makeAssignmentCard(), makeClosingCard()], aside: makeLabelsCard() };
}

function makeRoutingCard() {
  const routing = getCard("routing");
  const ids = getCards("team").map(({ item }) => item);
  const menu = menuControl([null, ...ids], (id) => (id ? teamName(id) : t("routing.no_team")));
  return formCard(
    t("routing.title"),
    settingField(routing, "ask_customer", t("routing.ask"), switchControl(), {
      help: t("routing.ask_hint"),
    }),
    make("ul", "entries", ...getCards("team").map(makeRulesSummary)),
    settingField(routing, "default_team", t("routing.default"), menu),
    hint(t("routing.order")),
  );
}

/** @param {import("../cards.js").Card} team */
function makeRulesSummary(team) {
  const name = row(link(team.values["name"], `/settings/teams?team=${team.item}`));
  return make("li", "", make("div", "", name, hint(describeRules(team))));
}
