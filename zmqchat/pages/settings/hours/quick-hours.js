/** Opening hours in the setup wizard: the same shift on each selected day. */

import { checklistControl } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { liveRegion } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { dayName } from "../../shell/forms/formats.js";
import { describeProblem } from "../problems.js";
import { parseDay } from "./shop-times.js";
import {
  CLOSED,
  DAYS,
  explainDay,
  hasHours,
  inheritedHours,
  initialZone,
  shiftControl,
  DEFAULT_SHIFT,
  WORKDAYS,
} from "./week.js";

/** @param {import("../cards.js").Card} card */
export function makeQuickHours(card) {
  const getHours = (/** @type {string} */ day) => card.values[day] || inheritedHours(card, day);
  const openDays = DAYS.filter((day) => getHours(day) !== CLOSED);
  const days = checklistControl(DAYS.map((day, index) => [day, dayName(index, "short")]));
  const shift = shiftControl();
  days.element.className = "form-segments";
  days.set(openDays.length > 0 ? openDays : WORKDAYS);
  shift.set(openDays.length > 0 ? getHours(openDays[0]).split(",")[0] : DEFAULT_SHIFT);
  const note = liveRegion("form-hint");
  const controls = make("div", "form-stack", days.element, shift.element, note);
  const field = new Field(t("pages.hours"), controls, t("welcome.hours_hint"));
  if (DAYS.some((day) => card.locked.includes(day))) field.lock(t("form.locked"));
  let seen = card.values;
  let isEdited = false;
  controls.addEventListener("input", () => {
    isEdited = true;
    field.clear();
    setText(note, explainDay(parseDay(shift.get())));
  });
  return { element: field.element, save };

  async function save() {
    if (hasHours(card) && !isEdited) return true;
    const { hours } = parseDay(shift.get() || "-"); // an empty text would mean "closed"
    const week = DAYS.map((day) => [day, days.get().includes(day) ? hours : CLOSED]);
    try {
      await card.save({ ...initialZone(card), ...Object.fromEntries(week) }, seen);
      seen = card.values;
      if (!hours.includes(",")) shift.set(hours);
      return true;
    } catch (error) {
      field.showError(describeProblem(error));
      return false;
    }
  }
}
