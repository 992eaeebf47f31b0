/** The "Snooze" panel: sets a conversation's wake-up time and reminder. */

import { t } from "../../ui/i18n.js";
import { serverDate } from "../../client/clock.js";
import { icon, make, setText } from "../../ui/dom.js";
import { ActionPanel } from "./action-panel.js";
import { TimePicker, timeOption } from "./time-picker.js";

/**
 * @param {object} options
 * @param {HTMLElement} options.anchor
 * @param {string} options.title
 * @param {string} options.conversation
 * @param {string} options.currentReminder
 * @param {import("./action-rules.js").InterruptedSnooze | null} [options.interrupted] it can be repeated
 * @param {string} options.customerName
 * @param {boolean} options.isUnanswered whether the customer is waiting for an answer. If so, a
 *   wake-up time is required, because the customer may not write again.
 * @param {import("./action-panel.js").SubmitAction} options.submit
 */
export function openSnoozePanel(options) {
  const { anchor, title, conversation, customerName, interrupted, isUnanswered, submit } = options;
  const reminder = make("input");
  Object.assign(reminder, { maxLength: 200, autocomplete: "off", placeholder: t("snooze.reminder") });
  reminder.setAttribute("aria-label", t("snooze.reminder"));
  const untilReply = { key: "reply", label: t("snooze.until_reply"), icon: icon("speech") };
  /** @type {TimePicker} */
  const picker = new TimePicker({
    id: "snooze-options",
    label: "snooze.until",
    control: reminder,
    extraOptions: [
      ...(interrupted ? [timeOption(t("snooze.as_before"), new Date(interrupted.until))] : []),
      ...(isUnanswered ? [] : [untilReply]),
    ],
    onPick: () => panel.send(),
  });
  /** @returns {import("./action-panel.js").ActionFields | null} */
  const getFields = () => {
    const until = picker.time;
    const problem = until && !(until > serverDate()) ? t("refused.bad_argument.until") : picker.takeWarning();
    if (problem) {
      panel.showError(problem);
      return null;
    }
    return { act: "snooze", until: until?.toISOString() ?? null, msg: reminder.value };
  };
  const panel = new ActionPanel({
    id: "snooze-panel",
    title,
    anchor,
    content: [make("div", "popover-field", reminder), picker.list.element, picker.dateField],
    focus: reminder,
    hint: t(isUnanswered ? "snooze.hint_waiting" : "snooze.hint", { name: customerName }),
    getFields,
    submit,
  });
  panel.bindDraft("snooze", conversation, reminder);
  if (reminder.value === "") {
    reminder.value = options.currentReminder || (interrupted?.msg ?? "");
    reminder.setSelectionRange(0, reminder.value.length); // typing replaces it
  }
  setText(panel.button, title);
  return panel;
}
