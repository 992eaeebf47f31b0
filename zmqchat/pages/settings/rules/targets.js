/**
 * The cards for the target times of answers: the general ones, and a team's own.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { kindIcon, listUsedKinds } from "../../shell/channel-kinds.js";
import { isMessenger } from "../../shell/is-messenger.js";
import { menuControl } from "../../shell/forms/controls.js";
import { formatSeconds } from "../../shell/forms/formats.js";
import { formCard, hint, link } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCard } from "../cards.js";
import { settingField } from "../setting.js";

const CHOICES_MIN = {
  chat: [0.5, 1, 2, 3, 5, 10, 15, 30],
  messenger: [5, 10, 15, 30, 60, 120, 240, 480],
  email: [15, 30, 60, 120, 240, 480, 960, 2400],
};

export function makeTargetsCard() {
  const card = formCard(t("targets.title"), hint(t("targets.hint")), makeFields(null));
  return Object.assign(card, { id: "targets" });
}

/** @param {Card} team */
export function makeTeamTargetsCard(team) {
  const general = link(t("targets.general_link"), "/settings/rules#targets");
  return formCard(t("targets.title"), hint(t("targets.team_hint"), " ", general), makeFields(team));
}

/** @param {Card | null} team */
function makeFields(team) {
  const messenger = listUsedKinds().find(isMessenger);
  return make(
    "div",
    "targets",
    makeField(team, "chat", "", t("route.chat"), t("targets.chat_hint")),
    messenger
      ? makeField(
          team,
          "messenger",
          messenger,
          t("targets.messengers"),
          t("targets.messenger_hint"),
        )
      : "",
    listUsedKinds().includes("email")
      ? makeField(team, "email", "email", t("route.email"), t("targets.email_hint"))
      : makeField(team, "email", "", t("targets.after_hours"), t("targets.after_hours_hint")),
  );
}

/**
 * @param {Card | null} team
 * @param {keyof typeof CHOICES_MIN} target
 * @param {string} kind selects the icon
 * @param {string} label
 * @param {string} help
 */
function makeField(team, target, kind, label, help) {
  const [desk, path] = [getCard("desk"), `targets.${target}_s`];
  const choices = CHOICES_MIN[target].map((minutes) => minutes * 60);
  const menu = menuControl(team ? [null, ...choices] : choices, (seconds) =>
    seconds === null
      ? t("targets.general", { time: formatSeconds(desk.values[path]) })
      : formatSeconds(seconds),
  );
  const field = settingField(team ?? desk, path, label, menu, { help });
  field.querySelector("label")?.prepend(kindIcon(kind));
  return field;
}
