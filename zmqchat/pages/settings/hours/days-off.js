/**
 * A control for days off. The value is a list of ISO dates; yearly ones have no year.
 * Runs of days are shown as ranges.
 */

import { input, notifyChange } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { iconButton, row } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { currentLocale, t } from "../../ui/i18n.js";
import { formatRange, isYearly, listDays, toRanges } from "./day-ranges.js";

/** @returns {import("../../shell/forms/controls.js").Control} */
export function daysOffControl() {
  /** @type {string[]} */
  let dates = [];
  const list = make("ul", "entries");
  const form = makeRangeForm((added) => applyChange([...dates, ...added]));
  const element = make("div", "", list, form);
  return {
    element,
    set,
    get: () => dates,
    describe: (value) => toRanges(value).map(describeRange).join("\n"),
  };

  /** @param {string[]} value */
  function set(value) {
    dates = [...new Set(value)].sort();
    list.replaceChildren(...toRanges(dates).map(makeEntry));
  }

  /** @param {string[]} value */
  function applyChange(value) {
    form.querySelector("button")?.focus();
    set(value);
    notifyChange(element);
  }

  /** @param {string[]} range */
  function makeEntry(range) {
    const days = describeRange(range);
    const remove = () => applyChange(dates.filter((date) => !range.includes(date)));
    return make("li", "", days, iconButton("remove", t("days_off.remove", { days }), remove));
  }
}

/** @param {(dates: string[]) => void} onAdd */
function makeRangeForm(onAdd) {
  const first = input({ type: "date", required: true, max: "9999-12-31" });
  const last = input({ type: "date", max: first.max });
  const lastField = new Field(t("days_off.last"), last);
  const fields = row(new Field(t("days_off.first"), first).element, lastField.element);
  const repeats = input({ type: "checkbox" });
  const choice = make("label", "choice", repeats, make("span", "", t("days_off.repeat")));
  const add = make("button", "light", t("days_off.add"));
  const form = make("form", "form-stack", fields, row(choice), row(add));
  form.addEventListener("input", (event) => {
    event.stopPropagation(); // the list has not changed yet
    lastField.clear();
  });
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const days = listDays(first.value, last.value || first.value, repeats.checked);
    if (days.length === 0) return lastField.showError(t("days_off.bad_range"));
    onAdd(days);
    form.reset();
  });
  return form;
}

/** @param {string[]} range */
function describeRange(range) {
  const days = formatRange(range, currentLocale());
  return isYearly(range[0]) ? t("days_off.yearly", { days }) : days;
}
