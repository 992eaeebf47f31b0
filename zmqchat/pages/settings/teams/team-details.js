/**
 * The settings of one team.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { switchControl, textControl, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { button, formCard, hint, link, liveRegion, row } from "../../shell/forms/parts.js";
import { MemberEditor } from "../../team/members.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { attempt, enqueue } from "../../shell/forms/api.js";
import { getCard, getCards } from "../cards.js";
import { navigate, settingField } from "../setting.js";
import { describeProblem } from "../problems.js";
import { makeTeamTargetsCard } from "../rules/targets.js";
import { makeRulesCard } from "./team-rules.js";
import { usedLanguages } from "../website/texts.js";
import { translationsControl } from "../website/translations.js";

const OVERVIEW_PATH = "/settings/teams";

/**
 * @param {Card} team
 * @param {import("../../team/roster.js").Roster} roster
 */
export function makeTeamCards(team, roster) {
  const title = make("h2");
  const name = settingField(team, "name", t("website.name"), textControl());
  const members = new MemberEditor(roster, team.item, true);
  const errorLabel = liveRegion("problem", "alert");
  const remove = button(t("routing.delete"), () => attempt(errorLabel, () => deleteTeam(team), describeProblem));
  remove.hidden = team.inFile;
  team.watch(() => setText(title, team.values["name"]));
  roster.watch(() => members.show());
  return [
    make("section", "form-card", title, name, members.element),
    makeRulesCard(team),
    makeTeamTargetsCard(team),
    makeCustomerChoiceCard(team),
    makeAlertsCard(team),
    row(remove, errorLabel),
  ];
}

/** @param {Card} team */
function makeCustomerChoiceCard(team) {
  const { name, label, languages } = team.values;
  const siteLanguages = getCards("site").flatMap(usedLanguages);
  const tags = [...siteLanguages, currentLanguage(), ...languages, ...Object.keys(label)];
  const texts = translationsControl(t("routing.label"), tags, name);
  const field = settingField(team, "label", t("routing.label"), texts, {
    help: t("routing.label_hint"),
  });
  team.watch(() => (field.hidden = !team.values["offered"]));
  const offeredField = settingField(team, "offered", t("routing.offered"), switchControl());
  const note = hint(link(t("routing.not_asked"), "/settings/rules"));
  const notes = getCard("routing").values["ask_customer"] ? [] : [note];
  return formCard(t("routing.choice"), ...notes, offeredField, field);
}

/** @param {Card} team */
function makeAlertsCard(team) {
  const address = textControl({ ...NO_AUTOCORRECT, inputMode: "email" });
  const help = t("alerts.team_email_hint");
  const field = settingField(team, "email", t("alerts.team_email"), address, { help });
  return formCard(t("pages.alerts"), field);
}

/** @param {Card} team */
async function deleteTeam(team) {
  const question = t("routing.delete_question", { name: team.values["name"] });
  if (!(await confirmDialog(question, { yes: t("form.delete"), no: t("form.cancel") }))) return;
  await enqueue(() => team.delete());
  await navigate(OVERVIEW_PATH);
}
