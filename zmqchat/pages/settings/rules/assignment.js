/** The card for automatic assignment, and showing customers their queue position. */

import { menuControl, switchControl, textControl } from "../../shell/forms/controls.js";
import { formCard } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCard } from "../cards.js";
import { formatSeconds } from "../../shell/forms/formats.js";
import { advanced, settingField } from "../setting.js";

const RESPONSE_TIMES_S = [30, 60, 120, 180, 300, 600, 900, 1800, 3600];

export function makeAssignmentCard() {
  const routing = getCard("routing");
  const limit = textControl({ inputMode: "numeric" });
  const responseTime = menuControl(RESPONSE_TIMES_S, formatSeconds);
  const enableField = makeField("auto_assign", t("assignment.enable"), t("assignment.hint"));
  const options = make(
    "div",
    "form-stack",
    makeField("max_open", t("assignment.limit"), t("assignment.limit_hint"), limit),
    makeField("reaction_s", t("assignment.timeout"), t("assignment.timeout_hint"), responseTime),
    makeField("prefer_known_agent", t("assignment.known"), t("assignment.known_hint")),
  );
  routing.watch(() => (options.hidden = !routing.values["auto_assign"]));
  const queue = makeField(
    "show_queue_position",
    t("assignment.position"),
    t("assignment.position_hint"),
  );
  const card = formCard(t("pages.assignment"), enableField, advanced(options, queue));
  return Object.assign(card, { id: "assignment" });

  /**
   * @param {string} path
   * @param {string} label
   * @param {string} help
   */
  function makeField(path, label, help, control = switchControl()) {
    return settingField(routing, path, label, control, { help });
  }
}
