/** The dates of the filter: a period by its name, or a first and a last day. */

import { make } from "../../ui/dom.js";
import { dateFormatter, t } from "../../ui/i18n.js";
import { getTimeRange, splitDays } from "../state/query.js";

const OTHER = "other";
/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key>>} */
const CHOICES = Object.freeze({
  "": "filter.any_time",
  today: "day.today",
  "7-days": "filter.last_days",
  "this-month": "filter.this_month",
  "last-month": "filter.last_month",
  [OTHER]: "filter.other_dates",
});

const formatDay = dateFormatter({ dateStyle: "medium" });

/** @param {string} dates */
export function describeDates(dates) {
  if (dates in CHOICES) return t(CHOICES[dates]);
  const days = splitDays(dates).map((day) => (day ? formatDay(new Date(`${day}T00:00`)) : "…"));
  return days.join(" – ");
}

/**
 * @param {string} name
 * @param {string} title
 * @param {HTMLElement} control
 */
export function makeLabelled(name, title, control) {
  control.id = `${name}-filter`;
  const label = Object.assign(make("label", "", title), { htmlFor: control.id });
  return make("div", "popover-field", label, control);
}

/**
 * @param {string} dates
 * @param {(dates: string) => void} onChange
 */
export function makeDateField(dates, onChange) {
  const options = Object.entries(CHOICES).map(([value, text]) => new Option(t(text), value));
  const select = make("select", "", ...options);
  select.value = dates in CHOICES ? dates : OTHER;
  const [first, last] = splitDays(dates).map((value) =>
    Object.assign(make("input"), { type: "date", value }),
  );
  const days = make(
    "div",
    "",
    makeLabelled("from", t("filter.from"), first),
    makeLabelled("to", t("filter.to"), last),
  );
  days.hidden = select.value !== OTHER;
  const field = make("div", "", makeLabelled("dates", t("filter.written"), select), days);
  field.addEventListener("change", () => {
    days.hidden = select.value !== OTHER;
    const chosen = days.hidden ? select.value : `${first.value}..${last.value}`;
    if (chosen === "" || chosen === "..") onChange("");
    else if (getTimeRange(chosen, new Date())) onChange(chosen); // not while a year is half typed
  });
  return field;
}
