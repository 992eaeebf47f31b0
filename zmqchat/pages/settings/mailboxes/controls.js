/**
 * The controls for a mailbox's old mail, threads and signature.
 *
 * @typedef {import("../../shell/forms/controls.js").Control} Control
 */

import { input, menuControl, switchControl } from "../../shell/forms/controls.js";
import { row, setAriaLabel } from "../../shell/forms/parts.js";
import { serverNow } from "../../client/clock.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

const DAY_MS = 86_400_000;

/** @returns {Control} a control whose value is a date, or null to leave old mail alone */
export function sinceControl() {
  const menu = menuControl([false, true], (isOn) => t(isOn ? "mailbox.old_from" : "mailbox.old_leave"));
  const date = input({ type: "date", required: true, max: getDate(0) });
  setAriaLabel(menu.element, t("mailbox.old"));
  setAriaLabel(date, t("mailbox.old_from"));
  const showDate = () => (date.hidden = date.disabled = !menu.get());
  menu.element.addEventListener("change", showDate);
  const element = row(menu.element, date);
  element.classList.add("mailbox-since");
  return {
    element,
    get: () => (menu.get() ? date.value : null),
    set(value) {
      menu.set(Boolean(value));
      date.value = value ?? getDate(7);
      showDate();
    },
  };
}

/** @returns {Control} a switch for `conversation_per` */
export function threadsControl() {
  const { element, get, set } = switchControl();
  return {
    element,
    get: () => (get() ? "thread" : "sender"),
    set: (value) => set(value === "thread"),
  };
}

/** @returns {Control} */
export function signatureControl() {
  const element = Object.assign(make("textarea"), { rows: 3, dir: "auto" });
  return {
    element,
    get: () => element.value.trim() || null,
    set: (value) => (element.value = value ?? ""),
  };
}

/** @param {number} daysAgo */
function getDate(daysAgo) {
  return new Date(serverNow() - daysAgo * DAY_MS).toISOString().slice(0, 10);
}
