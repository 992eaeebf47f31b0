/**
 * The "Alerts" page: the recipients, timing and delivery of alerts about waiting customers.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { menuControl, switchControl, textControl, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { formCard, hint, link } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { languages, t } from "../../ui/i18n.js";
import { makeStepsCard } from "./alert-steps.js";
import { getCard, getCards } from "../cards.js";
import { makeDutyCard } from "./duty.js";
import { makeHealthCard } from "../health.js";
import { advanced, settingField } from "../setting.js";
import { hasHours } from "../hours/week.js";

export function makeAlertsPage() {
  const alerts = getCard("alerts");
  return {
    cards: [
      makeDutyCard(alerts),
      makeStepsCard(alerts),
      makeHealthCard(["push", "group_chat"]),
      makeAfterHoursCard(alerts),
      advanced(makeDetailsCard(alerts)),
    ],
    aside: makeSampleCard(alerts),
  };
}

/** @param {Card} alerts */
function makeAfterHoursCard(alerts) {
  const hasOpeningHours = [getCard("support"), ...getCards("site")].some(hasHours);
  const help = hasOpeningHours ? "" : link(t("alerts.no_hours"), "/settings/hours");
  return formCard(
    t("alerts.closed"),
    settingField(alerts, "morning_email", t("alerts.morning"), switchControl(), { help }),
  );
}

/** @param {Card} alerts */
function makeDetailsCard(alerts) {
  const url = textControl({ ...NO_AUTOCORRECT, inputMode: "url" });
  const names = languages();
  const language = menuControl(Object.keys(names), (code) => names[code] ?? code);
  return formCard(
    t("alerts.details"),
    settingField(getCard("mail"), "url", t("email.url"), url, { help: t("alerts.url_hint") }),
    settingField(alerts, "language", t("alerts.language"), language),
  );
}

/** @param {Card} alerts */
function makeSampleCard(alerts) {
  const [title, body] = [make("strong"), make("p")];
  alerts.watch(() => {
    const showsContent = alerts.values["show_content"];
    setText(title, t(showsContent ? "alerts.sample_title" : "alerts.private_title"));
    setText(body, t(showsContent ? "alerts.sample_body" : "alerts.private_body"));
  });
  const notification = make("div", "", make("div", "", title, body), hint(t("form.just_now")));
  const help = t("alerts.content_hint");
  return formCard(
    t("alerts.sample"),
    make("div", "alert-sample", notification),
    settingField(alerts, "show_content", t("alerts.content"), switchControl(), { help }),
  );
}
