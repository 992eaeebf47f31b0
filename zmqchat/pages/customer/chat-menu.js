/** The menu items that need a running chat: contact details, the transcript and *Forget*. */

import { api, names } from "../chat/session.js";
import { describeError } from "../net/failures.js";
import { byId } from "../ui/dom.js";
import { closePreferencesMenu } from "../ui/preferences-menu.js";
import { showToast } from "../ui/toasts.js";
import { downloadTranscript } from "./transcript.js";

/**
 * @param {string} user
 * @param {import("./contact-form.js").ContactForm} contactForm
 * @param {() => void} onForget
 */
export function activateChatMenu(user, contactForm, onForget) {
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
  byId("forget", HTMLButtonElement).addEventListener("click", onForget);
}
