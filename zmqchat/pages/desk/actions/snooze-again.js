/** Before a case is closed, offers to continue a snooze that has ended early. */

import { formatDueTime } from "../../shell/relative-time.js";
import { openDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

/**
 * @param {import("./action-rules.js").InterruptedSnooze} snooze
 * @param {import("../state/case-requests.js").Action} closing
 * @returns {Promise<import("../state/case-requests.js").Action | null>} null if the agent cancels
 */
export async function offerSnoozeAgain(snooze, closing) {
  const time = formatDueTime(new Date(snooze.until));
  const lines = [
    t("snooze.interrupted", { time }),
    snooze.msg && t("case.reminder", { text: snooze.msg }),
  ];
  const choice = await askBeforeClosing(lines.filter(Boolean).join("\n"), t("snooze.again"));
  if (choice === "keep") return { act: "snooze", ...snooze };
  return choice === "close" ? closing : null;
}

/**
 * Enter chooses the button that keeps the reminder.
 * @param {string} question
 * @param {string} keepLabel "" for no such button
 * @returns {Promise<string>} "keep", "close", or "" if the agent cancels
 */
export function askBeforeClosing(question, keepLabel) {
  const buttons = [
    Object.assign(make("button", "quiet", t("message.cancel")), { value: "" }),
    Object.assign(make("button", "light", t("bulk.close_anyway")), { value: "close" }),
    keepLabel && Object.assign(make("button", "", keepLabel), { value: "keep", autofocus: true }),
  ];
  const answers = make("div", "answers", ...buttons);
  const form = make("form", "question", make("p", "", question), answers);
  form.method = "dialog";
  const dialog = make("dialog", "three-answers", form);
  dialog.setAttribute("aria-label", question);
  return openDialog(dialog);
}
