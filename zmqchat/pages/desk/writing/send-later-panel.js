/** The "Send later" panel, which schedules the composer's text. */

import { desk } from "../../chat/session.js";
import { newClientId } from "../../client/client-id.js";
import { toWellFormed } from "../../client/protocol.js";
import { serverNow } from "../../client/clock.js";
import { setText } from "../../ui/dom.js";
import { showError } from "../../ui/toasts.js";
import { t } from "../../ui/i18n.js";
import { ActionPanel } from "../actions/action-panel.js";
import { chat } from "../components.js";
import { TimePicker } from "../actions/time-picker.js";
import { hasFormatting } from "../../chat/formatting/parse.js";
import { takeReplyRoute } from "../mail/threads.js";
import { getOpenLetter, isSeparate } from "../letters/open-letter.js";
import { releaseCursor } from "./cursor.js";
import { checkLetter, submitLetter } from "../letters/sending.js";
import { maySendOnRoute } from "./route-guard.js";
import { getScheduled } from "./scheduled-list.js";

const MAX_DELAY_MS = 365 * 24 * 3_600_000;

/** @param {HTMLElement} anchor */
export async function openSendLaterPanel(anchor) {
  if (chat.composer.letter && !(await checkLetter())) return;
  if (chat.composer.hasFiles) return showError(t("schedule.no_files"));
  if (!chat.composer.hasContent) return showError(t("schedule.empty"));
  if (!chat.composer.hooks.maySend()) return;
  const { name } = chat;
  const letter = getOpenLetter();
  const schedule = letter ? scheduleLetter : makeScheduler();
  const title = t("schedule.title");
  /** @type {TimePicker} */
  const picker = new TimePicker({
    id: "later-options",
    label: "schedule.title",
    onPick: () => panel.send(),
  });
  /** @type {ActionPanel<number>} */
  const panel = new ActionPanel({
    id: "later-panel",
    title,
    anchor,
    content: [picker.list.element, picker.dateField],
    focus: picker.list.element,
    hint: t("schedule.hint"),
    getFields: () => {
      // The browser's "Back" or a notification can put another draft into the field.
      const isReplaced = letter?.id !== getOpenLetter()?.id && (letter !== null || name === chat.name);
      if (!maySendOnRoute() || isReplaced) {
        panel.showError(t("route.check"));
        return null;
      }
      const time = Number(picker.time);
      // If the time were in the past, the node would deliver the message immediately.
      const isValid = time > serverNow() && time < serverNow() + MAX_DELAY_MS;
      const problem = isValid ? picker.takeWarning() : t("refused.bad_argument.until");
      if (problem === "") return time;
      panel.showError(problem);
      return null;
    },
    submit: schedule,
  });
  setText(panel.button, t("schedule.confirm"));
}

/** @param {number} deliverAt */
async function scheduleLetter(deliverAt) {
  if (isSeparate()) setTimeout(releaseCursor); // the closing panel returns the cursor to the field
  submitLetter({ deliverAt, holdIfAnswered: !isSeparate() }); // its card shows the progress
}

/** Return a function that schedules the current draft. Calling it again creates no duplicate. */
function makeScheduler() {
  const { composer, replyBar } = chat;
  const receiver = chat.name ?? "";
  const { text } = composer;
  const msg = toWellFormed(text).trimEnd();
  const message = { msg, sender: desk, receiver, clientId: newClientId(), replyTo: replyBar.seq };
  const flags = { formatted: hasFormatting(msg), generated: composer.origin?.generated };
  return async (/** @type {number} */ deliverAt) => {
    const body = { ...message, ...flags, deliverAt, holdIfAnswered: true, replyRoute: takeReplyRoute() };
    getScheduled().add(body);
    if (chat.name !== receiver || composer.text !== text) return;
    replyBar.set(undefined);
    composer.replaceText("");
  };
}
