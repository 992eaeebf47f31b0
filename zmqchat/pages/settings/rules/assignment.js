/** The card for automatic assignment, and showing customers their queue position. */

import { listUsedKinds } from "../../shell/channel-kinds.js";
import { menuControl, switchControl, textControl } from "../../shell/forms/controls.js";
import { button, formCard } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCard } from "../cards.js";
import { formatSeconds } from "../../shell/forms/formats.js";
import { advanced, Setting, settingField } from "../setting.js";

const RESPONSE_TIMES_S = [30, 60, 120, 180, 300, 600, 900, 1800, 3600];

export function makeAssignmentCard() {
  const routing = getCard("routing");
  const number = () => textControl({ inputMode: "numeric" });
  const total = new Setting(routing, "max_open", t("assignment.limit"), number(), {
    help: t("assignment.limit_hint"),
  });
  const separate = button(t("assignment.separate"), () => total.setValue(""));
  if (!total.isLocked) total.element.append(make("div", "", separate));
  const limits = [
    makeField("max_chats", t("assignment.chats"), t("assignment.chats_hint"), number()),
    makeField("max_others", t("assignment.others"), t("assignment.others_hint"), number()),
  ];
  const timeoutHints = [t("assignment.timeout_hint")];
  if (listUsedKinds().length > 0) timeoutHints.push(t("assignment.deadline_hint"));
  const responseTime = menuControl(RESPONSE_TIMES_S, formatSeconds);
  const enableField = makeField("auto_assign", t("assignment.enable"), t("assignment.hint"));
  const options = make(
    "div",
    "form-stack",
    total.element,
    ...limits,
    makeField("reaction_s", t("assignment.timeout"), timeoutHints.join(" "), responseTime),
    makeField("prefer_known_agent", t("assignment.known"), t("assignment.known_hint")),
  );
  routing.watch(() => {
    options.hidden = !routing.values["auto_assign"];
    total.element.hidden = routing.values["max_open"] === null;
    for (const field of limits) field.hidden = !total.element.hidden;
  });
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
