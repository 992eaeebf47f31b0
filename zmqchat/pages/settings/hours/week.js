/**
 * The editor for weekly opening hours.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { input, notifyChange, switchControl, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { button, iconButton, liveRegion, setAriaLabel } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { currentLocale, t } from "../../ui/i18n.js";
import { formatTime, isRange, parseDay, toDisplayTimes } from "./shop-times.js";

/** The setting path of each day's hours. */
export const DAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"].map((day) => `hours.${day}`);
export const WORKDAYS = DAYS.slice(0, 5);
export const WEEKDAYS_PATH = "hours.weekdays"; // the default for Monday to Friday
export const TIME_ZONE_PATH = "hours.time_zone";
export const CLOSED = "closed";
export const DEFAULT_SHIFT = "9:00-17:00";
export const BROWSER_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** @param {Card} card */
export function hasHours({ values }) {
  return [WEEKDAYS_PATH, ...DAYS].some((path) => values[path]);
}

/**
 * @param {Card} card
 * @param {string} day
 * @returns {string} the default hours for a day
 */
export function inheritedHours({ values }, day) {
  return (WORKDAYS.includes(day) && values[WEEKDAYS_PATH]) || CLOSED;
}

/**
 * @param {Card} card
 * @param {string} day
 * @returns {string} from the opening to the closing time of the closest open day before this one
 */
export function suggestShift(card, day) {
  const index = DAYS.indexOf(day);
  const hours = [...DAYS.slice(index), ...DAYS.slice(0, index)]
    .map((other) => card.values[other] || inheritedHours(card, other))
    .filter((other) => other !== CLOSED)
    .at(-1);
  return hours?.replace(/-.*-/, "-") ?? DEFAULT_SHIFT;
}

/**
 * @param {Card} card
 * @returns {Record<string, string>} a change that sets the browser's time zone, if no hours or
 *   time zone are stored yet
 */
export function initialZone(card) {
  const isConfigured = hasHours(card) || card.values[TIME_ZONE_PATH] !== "UTC";
  return isConfigured ? {} : { [TIME_ZONE_PATH]: BROWSER_ZONE };
}

/** Create the start and end fields of a shift (opening period). Either also accepts "9-17". */
export function shiftControl() {
  const inputs = [t("hours.from"), t("hours.to")].map(
    (label) => setAriaLabel(input(NO_AUTOCORRECT), label),
  );
  const element = make("div", "shift", inputs[0], "–", inputs[1]);
  element.addEventListener("change", (event) => event.stopPropagation()); // wait for both times
  return {
    element,
    inputs,
    get() {
      const times = inputs.map((field) => field.value.trim());
      return (
        times.find(isRange) ??
        (times.some(Boolean) ? times.join("-") : "")
      );
    },
    /** @param {string} shift */
    set(shift) {
      const times = toDisplayTimes(shift, currentLocale());
      inputs.forEach((field, index) => {
        if (field.value !== times[index]) field.value = times[index] ?? "";
      });
    },
  };
}

/**
 * @param {string} name the day's name
 * @param {string} inherited the hours that apply unless the day overrides them
 * @param {() => string} suggest returns the hours for a day that is opened for the first time
 * @returns {import("../../shell/forms/controls.js").Control}
 */
export function dayControl(name, inherited, suggest) {
  /** @type {ReturnType<typeof shiftControl>[]} */
  const shifts = [];
  const openSwitch = switchControl();
  const list = make("div", "shifts");
  const note = liveRegion("form-hint");
  const toggle = setAriaLabel(openSwitch.element, t("hours.open_on", { day: name }));
  const element = make("div", "day-hours", toggle, make("div", "", list, note));
  addShift();
  toggle.addEventListener("input", () => shifts[0].get() || shifts[0].set(suggest()));
  let parsed = parse(); // retained so that its explanation stays visible after saving
  element.addEventListener("input", () => {
    parsed = parse();
    showState();
  });
  return { element, get: () => parse().hours, set };

  function parse() {
    const texts = shifts.map((shift) => shift.get()).filter(Boolean);
    return parseDay((openSwitch.get() && texts.join(", ")) || CLOSED);
  }

  /** @param {string} value */
  function set(value) {
    const hours = value || inherited;
    openSwitch.set(hours !== CLOSED);
    if (openSwitch.get()) {
      const texts = hours.split(",");
      for (const extra of shifts.slice(texts.length)) if (extra.get()) removeShift(extra);
      texts.forEach((text, index) => (shifts[index] ?? addShift()).set(text));
    }
    if (hours !== parsed.hours) parsed = { ...parse(), breaks: [], isMerged: false };
    showState();
  }

  function showState() {
    list.hidden = !openSwitch.get();
    setText(note, openSwitch.get() ? explainDay(parsed) : t("hours.day_closed"));
  }

  /** @returns {ReturnType<typeof shiftControl>} */
  function addShift() {
    const shift = shiftControl();
    const add = () => addShift().element.querySelector("input")?.focus();
    const remove = () => {
      toggle.focus();
      extendPrevious(shift);
      removeShift(shift);
      notifyChange(element);
    };
    shift.element.append(
      shifts.length === 0
        ? setAriaLabel(button(t("hours.break"), add, "quiet"), t("hours.add_shift"))
        : iconButton("remove", t("hours.remove_shift"), remove),
    );
    // Tab leads from the end time to a button of the same day, which doesn't count as leaving it.
    shift.inputs[1].addEventListener("keydown", ({ key, shiftKey }) => {
      if (key === "Tab" && !shiftKey) element.dispatchEvent(new Event("change"));
    });
    shifts.push(shift);
    list.append(shift.element);
    return shift;
  }

  /**
   * Merge a shift into the previous one, so that removing a break keeps the closing time.
   * @param {ReturnType<typeof shiftControl>} shift
   */
  function extendPrevious(shift) {
    const [start, end] = shift.inputs.map((field) => field.value.trim());
    if (start && end) shifts[shifts.indexOf(shift) - 1].inputs[1].value = end;
  }

  /** @param {ReturnType<typeof shiftControl>} shift */
  function removeShift(shift) {
    shifts.splice(shifts.indexOf(shift), 1);
    shift.element.remove();
  }
}

/**
 * Describe the breaks, merged periods and overnight periods found in a day's hours.
 * @param {ReturnType<typeof parseDay>} day
 */
export function explainDay({ breaks, isMerged, isOvernight }) {
  const notes = breaks.map(([start, end]) => {
    const locale = currentLocale();
    return t("hours.break_added", { start: formatTime(start, locale), end: formatTime(end, locale) });
  });
  if (isMerged) notes.push(t("hours.merged"));
  if (isOvernight) notes.push(t("hours.overnight"));
  return notes.join(" ");
}
