/**
 * The settings of one team.
 *
 * @typedef {import("./cards.js").Card} Card
 */

import { switchControl, textControl, NO_AUTOCORRECT } from "../forms/controls.js";
import { button, formCard, hint, link, liveRegion, row } from "../forms/parts.js";
import { MemberEditor } from "../team/members.js";
import { confirmDialog } from "../ui/confirm.js";
import { make, setText } from "../ui/dom.js";
import { currentLanguage, t } from "../i18n.js";
import { attempt, enqueue } from "./api.js";
import { getCard, getCards } from "./cards.js";
import { navigate, settingField } from "./setting.js";
import { rulesCard } from "./team-rules.js";
import { usedLanguages } from "./texts.js";
import { translationsControl } from "./translations.js";

const OVERVIEW = "/settings/teams";

/**
 * @param {Card} team
 * @param {import("../team/roster.js").Roster} roster
 */
export function teamCards(team, roster) {
  const title = make("h2");
  const name = settingField(team, "name", t("website.name"), textControl());
  const members = new MemberEditor(roster, team.item, true);
  const problem = liveRegion("problem", "alert");
  const remove = button(t("routing.delete"), () => attempt(problem, () => deleteTeam(team)));
  remove.hidden = team.inFile;
  team.watch(() => setText(title, team.values["name"]));
  roster.watch(() => members.show());
  return [
    row(link(t("routing.back"), OVERVIEW)),
    make("section", "form-card", title, name, members.element),
    rulesCard(team),
    choiceCard(team),
    alertsCard(team),
    row(remove, problem),
  ];
}

/** @param {Card} team */
function choiceCard(team) {
  const { name, label, languages } = team.values;
  const siteLanguages = getCards("site").flatMap(usedLanguages);
  const tags = [...siteLanguages, currentLanguage(), ...languages, ...Object.keys(label)];
  const texts = translationsControl(t("routing.label"), tags, name);
  const field = settingField(team, "label", t("routing.label"), texts, {
    help: t("routing.label_hint"),
  });
  team.watch(() => (field.hidden = !team.values["offered"]));
  const offered = settingField(team, "offered", t("routing.offered"), switchControl());
  const notes = getCard("routing").values["ask_customer"] ? [] : [hint(t("routing.not_asked"))];
  return formCard(t("routing.choice"), ...notes, offered, field);
}

/** @param {Card} team */
function alertsCard(team) {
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
  await navigate(OVERVIEW);
}
