/** The "Teams" tab of the "Team" page: the teams, and who sees their conversations. */

import { input, segmentedControl } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { button, formCard, hint, link, row, setAriaLabel } from "../../shell/forms/parts.js";
import { StaffApi } from "../../net/staff.js";
import { Roster } from "../../team/roster.js";
import { make, setText } from "../../ui/dom.js";
import { formatList, t } from "../../ui/i18n.js";
import { credentials, repeatWhileVisible } from "../../shell/forms/api.js";
import { Card, getCard, getCards } from "../cards.js";
import { slugify } from "../../shell/forms/formats.js";
import { describeProblem } from "../problems.js";
import { navigate, settingField } from "../setting.js";
import { makeTeamCards } from "./team-details.js";
import { describeRules } from "./team-rules.js";
import { whileSaving } from "../../ui/readiness.js";
import { OutcomeUnknown } from "../../net/changes.js";

const MAX_SLUG_CHARS = 24;

export function makeTeamsPage() {
  const teams = getCards("team");
  const roster = new Roster(new StaffApi(credentials));
  repeatWhileVisible(() => roster.load());
  const requestedId = new URLSearchParams(location.search).get("team");
  const team = teams.find(({ item }) => item === requestedId);
  if (team) return { cards: makeTeamCards(team, roster) };
  const list = make("ul", "entries", ...teams.map((card) => makeTeamEntry(card, roster)));
  const overview = make("div", "form-card", hint(t("routing.intro")), list, makeNewTeamField());
  // The restriction also covers the conversations of deleted teams.
  const hasChoice = teams.length > 0 || getCard("routing").values["visibility"] === "teams";
  const options = hasChoice ? [makeVisibilityCard()] : [];
  return { cards: [overview, ...options] };
}

/** @param {string} id */
export function teamName(id) {
  const team = getCards("team").find(({ item }) => item === id);
  return team?.values["name"] ?? t("routing.deleted", { id });
}

/**
 * List the options of a team filter. Deleted teams stay listed: removing them could leave the
 * filter empty, which matches every team.
 * @param {string[]} selected
 * @returns {import("../../shell/forms/controls.js").Options}
 */
export function teamOptions(selected) {
  const ids = new Set([...getCards("team").map(({ item }) => item), ...selected]);
  return [...ids].map((id) => [id, teamName(id)]);
}

/**
 * @param {Card} team
 * @param {Roster} roster
 */
function makeTeamEntry(team, roster) {
  const members = hint();
  roster.watch(() => {
    const names = roster
      .activeMembers(team.item)
      .map(({ displayName: name, lead }) => (lead ? t("members.named_lead", { name }) : name));
    setText(members, formatList(names) || t("members.none"));
  });
  const name = row(link(team.values["name"], `?team=${team.item}`));
  return make("li", "", make("div", "", name, members, hint(describeRules(team))));
}

function makeNewTeamField() {
  const nameInput = setAriaLabel(input(), t("routing.new_name"));
  const add = button(t("routing.create"), create, "");
  const field = new Field(t("routing.new_name"), row(nameInput, add));
  nameInput.addEventListener("input", () => field.clear());
  nameInput.addEventListener("keydown", ({ key }) => {
    if (key === "Enter") add.click();
  });
  // The suffix makes the ID unique: with a reused ID, a new team would inherit the conversations
  // and webhook filters of a deleted one.
  const makeSuffix = () => Date.now().toString(36).slice(-5);
  let suffix = makeSuffix();
  let unconfirmedId = ""; // this team may exist, so another attempt must not create a second one
  return field.element;

  async function create() {
    const name = nameInput.value.trim();
    const usedNames = getCards("team").map(({ values }) => values["name"].toLowerCase());
    if (!name) return field.showError(t("sites.no_name"));
    if (usedNames.includes(name.toLowerCase())) return field.showError(t("invalid.duplicate"));
    const item = unconfirmedId || [slugify(name, MAX_SLUG_CHARS) ?? "team", suffix].join("-");
    try {
      await whileSaving(field.element, () =>
        new Card({ section: "team", item }).save({ name }, { name: null }),
      );
      unconfirmedId = "";
      suffix = makeSuffix(); // the Back button can restore this page without reloading it
      await navigate(`?team=${item}`);
    } catch (error) {
      if (error instanceof OutcomeUnknown) unconfirmedId = item;
      field.showError(describeProblem(error));
    }
  }
}

function makeVisibilityCard() {
  const routing = getCard("routing");
  const choice = segmentedControl([
    ["all", t("access.all")],
    ["teams", t("access.teams")],
  ]);
  const field = settingField(routing, "visibility", t("access.label"), choice);
  const exceptions = hint(t("access.exceptions"));
  routing.watch(() => (exceptions.hidden = routing.values["visibility"] === "all"));
  const webhooksLink = link(t("access.webhooks"), "/settings/webhooks");
  const webhooksHint = hint(t("access.others"), " ", webhooksLink);
  return formCard(t("access.title"), field, exceptions, webhooksHint);
}
