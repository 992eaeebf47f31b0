/**
 * The escalation steps of an alert, as an editable timeline.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { chipControl, menuControl, textControl, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { formCard, hint, link } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCards } from "../cards.js";
import { makeGroupChatChips } from "./group-chats.js";
import { formatSeconds } from "../../shell/forms/formats.js";
import { canSendMail } from "../channels/mail.js";
import { settingField } from "../setting.js";

const DELAYS_S = [0, 30, 60, 120, 180, 300, 600, 900, 1800, 3600];

/** @param {Card} alerts */
export function makeStepsCard(alerts) {
  const [assignee, onDuty, team] = [t("alerts.assignee"), t("alerts.on_duty"), t("alerts.team")];
  const steps = [
    [make("b", "", t("alerts.at_once")), makeAgentStep(alerts, "assignee", assignee)],
    [makeDelayField(alerts, "on_duty", onDuty), makeAgentStep(alerts, "on_duty", onDuty)],
    [makeDelayField(alerts, "team", team), makeTeamStep(alerts, team)],
    [make("b", "", t("alerts.answered")), make("div", "", hint(t("alerts.end")))],
  ];
  const list = make("ol", "alert-steps", ...steps.map((parts) => make("li", "", ...parts)));
  const mail = canSendMail() ? t("alerts.mail_limit") : link(t("alerts.no_mail"), "/settings/mailbox");
  return formCard(t("alerts.steps"), list, hint(t("alerts.rule")), hint(mail));
}

/**
 * @param {Card} alerts
 * @param {string} step
 * @param {string} recipients
 */
function makeDelayField(alerts, step, recipients) {
  const menu = menuControl(DELAYS_S, (seconds) =>
    seconds ? t("alerts.after", { time: formatDelay(seconds) }) : t("alerts.at_once"),
  );
  return makeHiddenLabelField(alerts, `${step}.after_s`, t("alerts.delay", { recipients }), menu);
}

/** @param {number} seconds */
function formatDelay(seconds) {
  const isMinutes = seconds >= 60 && seconds % 60 === 0;
  return isMinutes ? t("ago.minutes", { count: seconds / 60 }) : formatSeconds(seconds, "short");
}

/**
 * @param {Card} alerts
 * @param {string} step
 * @param {string} recipients
 */
function makeAgentStep(alerts, step, recipients) {
  const push = chipControl("phone", t("alerts.push"));
  const email = chipControl("mail", t("pages.mail"));
  const chips = [
    makeHiddenLabelField(alerts, `${step}.push`, recipients, push),
    makeHiddenLabelField(alerts, `${step}.email`, recipients, email),
  ];
  const help = step === "on_duty" ? hint(t("alerts.on_duty_hint")) : "";
  return make("div", "", make("h3", "", recipients), help, make("div", "chips", ...chips));
}

/**
 * @param {Card} alerts
 * @param {string} recipients
 */
function makeTeamStep(alerts, recipients) {
  const address = textControl({ ...NO_AUTOCORRECT, inputMode: "email" });
  const help = getCards("team").length > 0 ? link(t("alerts.per_team"), "/settings/teams") : "";
  const field = settingField(alerts, "team.email", t("alerts.team_email"), address, { help });
  const groupChats = make("div", "chips", makeGroupChatChips());
  return make("div", "", make("h3", "", recipients), hint(t("alerts.team_hint")), field, groupChats);
}

/**
 * Create a field whose label is only for screen readers.
 * @param {Parameters<typeof settingField>} parameters
 */
function makeHiddenLabelField(...parameters) {
  const field = settingField(...parameters);
  field.querySelector(".field-label")?.classList.add("unseen");
  return field;
}
