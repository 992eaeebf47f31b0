/**
 * The Snooze panel: when a conversation comes back, and why. Times are in the agent's time zone.
 *
 * @typedef {import("../ui/listbox.js").ListOption & {until?: Date}} SnoozeOption
 */

import { dateFormatter, t } from "../i18n.js";
import { icon, make, setText } from "../ui/dom.js";
import { Listbox } from "../ui/listbox.js";
import { ActionPanel, makeField } from "./action-panel.js";

const MINUTE_MS = 60_000;
const MORNING_HOUR = 9;
const REPLY = "reply";
const CUSTOM = "custom";

const formatTime = dateFormatter({ weekday: "short", hour: "numeric", minute: "2-digit" });

/**
 * @param {object} options
 * @param {HTMLElement} options.anchor
 * @param {string} options.customerName
 * @param {boolean} options.isUnanswered requires a time, because the customer may not write again
 * @param {string} [options.typed] text that was typed while the panel was loading
 * @param {import("./action-panel.js").SubmitAct} options.submit
 */
export function openSnoozePanel({ anchor, customerName, isUnanswered, typed = "", submit }) {
  const [reminder, date] = [make("input"), make("input")];
  const dateField = makeField(t("snooze.date"), date);
  Object.assign(reminder, { value: typed, maxLength: 200, autocomplete: "off" });
  Object.assign(date, { type: "datetime-local", min: toInputValue(new Date()) });
  date.value = toInputValue(morningAfter(1));
  /** @type {Listbox<SnoozeOption>} */
  const list = new Listbox({
    id: "snooze-options",
    label: t("snooze.until"),
    control: reminder,
    onPick: ({ key }) => (key === CUSTOM ? date.focus() : panel.send()),
    onSelect: (option) => (dateField.hidden = option?.key !== CUSTOM),
  });
  /** @returns {import("./action-panel.js").ActFields | null} */
  const getFields = () => {
    const until = list.selected?.key === CUSTOM ? new Date(date.value) : list.selected?.until;
    if (until && Number.isNaN(until.getTime())) {
      panel.showProblem(t("refused.bad_argument.until"));
      return null;
    }
    return { act: "snooze", until: until?.toISOString() ?? null, msg: reminder.value };
  };
  list.show(listOptions().filter(({ key }) => !isUnanswered || key !== REPLY));
  const panel = new ActionPanel({
    id: "snooze-panel",
    title: t("snooze.title"),
    anchor,
    content: [list.element, makeField(t("snooze.reminder"), reminder), dateField],
    focus: reminder,
    hint: t(isUnanswered ? "snooze.hint_waiting" : "snooze.hint", { name: customerName }),
    getFields,
    submit,
  });
  setText(panel.button, t("snooze.title"));
}

/** @returns {SnoozeOption[]} */
function listOptions() {
  const action = t("snooze.title");
  /** @type {(label: string, until: Date) => SnoozeOption} */
  const at = (label, until) => {
    return { key: label, label, until, detail: formatTime(until), icon: icon("later"), action };
  };
  const daysToMonday = (8 - new Date().getDay()) % 7 || 7;
  return [
    at(t("snooze.minutes"), new Date(Date.now() + 20 * MINUTE_MS)),
    at(t("snooze.hours"), new Date(Date.now() + 120 * MINUTE_MS)),
    at(t("snooze.tomorrow"), morningAfter(1)),
    ...(daysToMonday > 1 ? [at(t("snooze.next_week"), morningAfter(daysToMonday))] : []),
    { key: REPLY, label: t("snooze.until_reply"), icon: icon("speech"), action },
    { key: CUSTOM, label: t("snooze.custom"), icon: icon("calendar") },
  ];
}

/** @param {number} days */
function morningAfter(days) {
  const now = new Date();
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, MORNING_HOUR);
}

/** @param {Date} date */
function toInputValue(date) {
  return new Date(date.getTime() - date.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 16);
}
