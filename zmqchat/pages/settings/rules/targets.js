/** The card for the target times of answers. */

import { kindIcon, listUsedKinds } from "../../shell/channel-kinds.js";
import { isMessenger } from "../../shell/is-messenger.js";
import { menuControl } from "../../shell/forms/controls.js";
import { formatSeconds } from "../../shell/forms/formats.js";
import { formCard, hint } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCard } from "../cards.js";
import { settingField } from "../setting.js";

const CHOICES_MIN = {
  chat: [0.5, 1, 2, 3, 5, 10, 15, 30],
  messenger: [5, 10, 15, 30, 60, 120, 240, 480],
  email: [30, 60, 120, 240, 480, 960, 2400],
};

export function makeTargetsCard() {
  const messenger = listUsedKinds().find(isMessenger);
  const fields = make(
    "div",
    "targets",
    makeField("chat", "", t("route.chat"), t("targets.chat_hint")),
    messenger
      ? makeField("messenger", messenger, t("targets.messengers"), t("targets.messenger_hint"))
      : "",
    listUsedKinds().includes("email")
      ? makeField("email", "email", t("route.email"), t("targets.email_hint"))
      : makeField("email", "", t("targets.after_hours"), t("targets.after_hours_hint")),
  );
  return Object.assign(formCard(t("targets.title"), hint(t("targets.hint")), fields), {
    id: "targets",
  });
}

/**
 * @param {keyof typeof CHOICES_MIN} target
 * @param {string} kind selects the icon
 * @param {string} label
 * @param {string} help
 */
function makeField(target, kind, label, help) {
  const menu = menuControl(
    CHOICES_MIN[target].map((minutes) => minutes * 60),
    formatSeconds,
  );
  const field = settingField(getCard("desk"), `targets.${target}_s`, label, menu, { help });
  field.querySelector("label")?.prepend(kindIcon(kind));
  return field;
}
