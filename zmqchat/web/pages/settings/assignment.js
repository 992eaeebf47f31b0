/** The "Assignment" page: automatic assignment and the customer's place in the queue. */

import { menuControl, switchControl, textControl } from "../forms/controls.js";
import { formCard } from "../forms/parts.js";
import { make } from "../ui/dom.js";
import { t } from "../i18n.js";
import { getCard } from "./cards.js";
import { formatSeconds } from "./formats.js";
import { settingField } from "./setting.js";

const REACTION_TIMES_S = [30, 60, 120, 180, 300, 600, 900, 1800, 3600];

export function assignmentPage() {
  const routing = getCard("routing");
  const limit = textControl({ inputMode: "numeric" });
  const reaction = menuControl(REACTION_TIMES_S, formatSeconds);
  const enabled = field("auto_assign", t("assignment.enable"), t("assignment.hint"));
  const options = make(
    "div",
    "form-stack",
    field("max_open", t("assignment.limit"), t("assignment.limit_hint"), limit),
    field("reaction_s", t("assignment.reaction"), t("assignment.reaction_hint"), reaction),
    field("prefer_known_agent", t("assignment.known"), t("assignment.known_hint")),
  );
  routing.watch(() => (options.hidden = !routing.values["auto_assign"]));
  const queue = field("show_queue_position", t("assignment.place"), t("assignment.place_hint"));
  const automatic = formCard(t("assignment.title"), enabled, options);
  return { cards: [automatic, formCard(t("assignment.queue"), queue)] };

  /**
   * @param {string} path
   * @param {string} label
   * @param {string} help
   */
  function field(path, label, help, control = switchControl()) {
    return settingField(routing, path, label, control, { help });
  }
}
