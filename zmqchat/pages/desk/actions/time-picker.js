/**
 * A list of common future times, and a field for a custom time. Times are in the agent's time zone.
 * Those after the open conversation's reply window are marked, and need a confirmation.
 *
 * @typedef {import("../../ui/listbox.js").ListOption & {time?: Date, delayMs?: number}} TimeOption
 */

import { dateFormatter, t } from "../../ui/i18n.js";
import { serverDate, serverNow } from "../../client/clock.js";
import { icon, make } from "../../ui/dom.js";
import { Listbox } from "../../ui/listbox.js";
import { names } from "../../chat/session.js";
import { getDayOfWeek } from "../../shell/week-start.js";
import { chat, delivery, lists } from "../components.js";
import { ENDING_MS, getObstacle, getWindowEnd } from "../conversation/allowance.js";
import { makeField } from "./action-panel.js";

const MINUTE_MS = 60_000;
const MORNING_HOUR = 9;
const CUSTOM = "custom";

const formatTime = dateFormatter({ weekday: "short", hour: "numeric", minute: "2-digit" });

export class TimePicker {
  #dateInput = make("input");
  dateField = makeField(t("snooze.date"), this.#dateInput);
  /** @type {Listbox<TimeOption>} */
  list;
  #warnedAbout = ""; // the choice

  /**
   * @param {object} options
   * @param {string} options.id
   * @param {import("../../ui/i18n.js").Key} options.label
   * @param {HTMLInputElement} [options.control] a field that keeps the focus while the arrow keys
   *   move the selection
   * @param {TimeOption[]} [options.extraOptions]
   * @param {() => void} options.onPick
   */
  constructor({ extraOptions = [], onPick, ...options }) {
    Object.assign(this.#dateInput, { type: "datetime-local", min: toInputValue(serverDate()) });
    this.#dateInput.value = toInputValue(morningInDays(1));
    this.list = new Listbox({
      ...options,
      onPick: ({ key }) => (key === CUSTOM ? this.#dateInput.focus() : onPick()),
      onSelect: (option) => (this.dateField.hidden = option?.key !== CUSTOM),
    });
    this.list.show([
      ...[...commonTimes(), ...lastChance(), ...extraOptions].map(markIfTooLate),
      { key: CUSTOM, label: t("snooze.custom"), icon: icon("calendar") },
    ]);
  }

  /** The selected option's time, if it has one; an invalid date if the field is incomplete. */
  get time() {
    const { selected } = this.list;
    if (selected?.delayMs) return new Date(serverNow() + selected.delayMs); // the panel may be old
    return selected?.key === CUSTOM ? new Date(this.#dateInput.value) : selected?.time;
  }

  /** Return a warning if the time is too late to answer, once for each choice; otherwise "". */
  takeWarning() {
    const choice = `${this.list.selected?.key} ${this.#dateInput.value}`;
    if (!isTooLate(this.time) || choice === this.#warnedAbout) return "";
    this.#warnedAbout = choice;
    return t("allowance.confirm", { time: formatTime(new Date(getDeadline())), name: names.get(chat.name ?? "") });
  }
}

/** Return the end of the reply window. If answers are impossible already, waiting loses nothing. */
function getDeadline() {
  if (lists.selection.isActive) return Infinity; // a bulk action checks each row
  const channel = delivery.getChannel(chat.name);
  return getObstacle(channel) ? Infinity : getWindowEnd(channel);
}

/** @param {Date | undefined} time */
export function isTooLate(time) {
  return Number(time) >= getDeadline();
}

/** @param {TimeOption} option */
function markIfTooLate(option) {
  return isTooLate(option.time) ? { ...option, detail: t("allowance.too_late") } : option;
}

function lastChance() {
  const time = getDeadline() - ENDING_MS;
  return time > serverNow() && time < Infinity ? [timeOption(t("allowance.last_chance"), new Date(time))] : [];
}

/**
 * @param {string} label
 * @param {Date} time
 * @returns {TimeOption}
 */
export function timeOption(label, time) {
  return { key: label, label, time, detail: formatTime(time), icon: icon("later") };
}

/**
 * @param {string} label
 * @param {number} delayMs
 * @returns {TimeOption}
 */
function delayOption(label, delayMs) {
  return { ...timeOption(label, new Date(serverNow() + delayMs)), delayMs };
}

/** @returns {TimeOption[]} */
export function commonTimes() {
  const daysToNextWeek = 8 - getDayOfWeek(serverDate());
  return [
    delayOption(t("snooze.minutes"), 20 * MINUTE_MS),
    delayOption(t("snooze.hours"), 120 * MINUTE_MS),
    timeOption(t("snooze.tomorrow"), morningInDays(1)),
    ...(daysToNextWeek > 1 ? [timeOption(t("snooze.next_week"), morningInDays(daysToNextWeek))] : []),
  ];
}

/** @param {number} days */
function morningInDays(days) {
  const now = serverDate();
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, MORNING_HOUR);
}

/** @param {Date} date */
function toInputValue(date) {
  return new Date(date.getTime() - date.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 16);
}
