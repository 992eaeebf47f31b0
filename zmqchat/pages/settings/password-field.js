/** A field for the password or client secret of an external server. */

import { guardUnload } from "../compose/unload-guard.js";
import { rejectAutofill } from "../shell/forms/autofill.js";
import { input } from "../shell/forms/controls.js";
import { Field } from "../shell/forms/field.js";
import { Unreachable } from "../client/rest.js";
import { t } from "../ui/i18n.js";
import { enqueue } from "../shell/forms/api.js";
import { describeProblem } from "./problems.js";
import { saveAll } from "./setting.js";
import { button, row } from "../shell/forms/parts.js";

/**
 * Unlike other input, the password is never written to the browser's storage.
 * @param {import("./cards.js").Card} card
 * @param {string} serverPath the setting that names the server
 * @param {string} label
 * @param {string | Node} help
 */
export function makePasswordField(card, serverPath, label, help) {
  const passwordInput = input({ type: "password", autocomplete: "new-password" });
  const field = new Field(label, passwordInput, help);
  if (card.secret === "file") field.lock(t("form.locked"));
  card.watch(
    () => (passwordInput.placeholder = card.secret === "stored" ? t("email.password_stored") : ""),
  );
  guardUnload(() => passwordInput.value !== "");
  rejectAutofill(passwordInput, () => (passwordInput.value = ""));
  passwordInput.addEventListener("change", () => save(passwordInput.value));
  let pendingPassword = ""; // a password that was rejected because no server is set yet
  card.watch(() => {
    if (!pendingPassword || !card.values[serverPath]) return;
    save(pendingPassword);
    pendingPassword = "";
  });
  return field.element;

  /** @param {string} password */
  async function save(password) {
    await enqueue(async () => {
      if (!password || password !== passwordInput.value) return;
      try {
        await card.setSecret(password);
        if (password === passwordInput.value) passwordInput.value = "";
        field.showSaved();
      } catch (error) {
        if (!card.values[serverPath]) pendingPassword = password;
        if (!(error instanceof Unreachable)) return field.showError(describeProblem(error));
        // Only the user repeats a secret. The server address goes first: changing it deletes the password.
        const saveAgain = () => saveAll().then(() => save(passwordInput.value));
        field.showPending(row(describeProblem(error), button(t("channels.save"), saveAgain)));
      }
    });
  }
}
