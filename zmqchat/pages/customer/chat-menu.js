/** The menu items that need a running chat: contact details, the transcript and *Forget*. */

import { api, names } from "../chat/session.js";
import { describeError } from "../net/failures.js";
import { confirmDialog } from "../ui/dialog.js";
import { byId } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { closePreferencesMenu } from "../ui/preferences-menu.js";
import { showToast } from "../ui/toasts.js";
import { isBlockShown } from "./block.js";
import { downloadTranscript } from "./transcript.js";

/**
 * @param {string} user
 * @param {import("../chat/chat.js").Chat} chat
 * @param {import("./contact-form.js").ContactForm} contactForm
 * @param {() => void} onForget called when the customer has confirmed *Forget*
 */
export function activateChatMenu(user, chat, contactForm, onForget) {
  byId("reach-open", HTMLButtonElement).addEventListener("click", () => {
    closePreferencesMenu();
    contactForm.open();
  });
  byId("download", HTMLButtonElement).addEventListener("click", async () => {
    closePreferencesMenu();
    byId("settings-button", HTMLElement).focus();
    try {
      await downloadTranscript(api, { user, displayName: names.get(user) });
    } catch (error) {
      showToast(describeError(error), "bad");
    }
  });
  byId("forget", HTMLButtonElement).addEventListener("click", async () => {
    if ((await confirmForget(chat.hasUnsent)) && !isBlockShown()) onForget();
  });
}

/** @param {boolean} hasUnsent */
function confirmForget(hasUnsent) {
  const answers = { yes: t("chat.forget_yes"), no: t("chat.forget_no") };
  const lines = [t("chat.forget_question"), hasUnsent ? t("chat.unsent") : ""];
  return confirmDialog(lines.join("\n").trim(), answers);
}
