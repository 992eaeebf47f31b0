/** The card for closing conversations, by hand and automatically. */

import { menuControl, switchControl } from "../../shell/forms/controls.js";
import { formCard } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCard, getCards } from "../cards.js";
import { formatSeconds } from "../../shell/forms/formats.js";
import { advanced, settingField } from "../setting.js";
import { usedLanguages } from "../website/texts.js";
import { translationsControl } from "../website/translations.js";

const HOUR_S = 3600;
const DELAYS_S = [300, 600, 1800, ...[1, 4, 12, 24, 48, 72, 168].map((hours) => hours * HOUR_S)];
const REMINDER_PATH = "auto_close.reminder";

export function makeClosingCard() {
  const card = getCard("desk");
  const makeDelayMenu = () => menuControl(DELAYS_S, formatSeconds);
  const languages = [
    ...getCards("site").flatMap(usedLanguages),
    ...Object.keys(card.values[REMINDER_PATH]),
  ];
  const texts = translationsControl(t("closing.text"), [...languages, "en"], t("closing.built_in"));
  const options = make(
    "div",
    "form-stack",
    makeField(
      "auto_close.remind_after_s",
      t("closing.remind"),
      t("closing.remind_hint"),
      makeDelayMenu(),
    ),
    makeField(REMINDER_PATH, t("closing.text"), t("closing.text_hint"), texts),
    makeField(
      "auto_close.close_after_s",
      t("closing.close"),
      t("closing.close_hint"),
      makeDelayMenu(),
    ),
  );
  card.watch(() => (options.hidden = !card.values["auto_close.enabled"]));
  const enableField = makeField(
    "auto_close.enabled",
    t("closing.enable"),
    t("closing.enable_hint"),
  );
  const more = advanced(
    makeField("keep_done_on_thanks", t("closing.thanks"), t("closing.thanks_hint")),
    makeField("ask_label", t("closing.ask_label"), t("closing.ask_label_hint")),
  );
  return Object.assign(formCard(t("closing.title"), enableField, options, more), { id: "closing" });
}

/**
 * @param {string} path
 * @param {string} label
 * @param {string} help
 * @param {import("../../shell/forms/controls.js").Control} control
 */
function makeField(path, label, help, control = switchControl()) {
  return settingField(getCard("desk"), path, label, control, { help });
}
