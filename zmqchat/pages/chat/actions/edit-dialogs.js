/**
 * The dialogs for editing and withdrawing a message. They do not change the composer's draft, and
 * stay open until the request succeeds, so that no input is lost.
 *
 * @typedef {object} EditHandlers
 * @property {(change: {act: "edit" | "withdraw", msg?: string, formatted?: boolean}) =>
 *   Promise<void>} submit sends the change, and throws if the request fails
 * @property {() => void} onClose
 */

import { guardUnload } from "../../compose/unload-guard.js";
import { OutcomeUnknown } from "../../net/changes.js";
import { describeError } from "../../net/failures.js";
import { toWellFormed } from "../../client/protocol.js";
import { applyFieldDirection } from "../../ui/direction.js";
import { make, setText } from "../../ui/dom.js";
import { isSendKey } from "../../ui/enter-key.js";
import { t } from "../../ui/i18n.js";
import { showError } from "../../ui/toasts.js";
import { getCaption } from "../attachment.js";
import { openDialog } from "../../ui/dialog.js";
import { hasFormatting } from "../formatting/parse.js";
import { whileSaving } from "../../ui/readiness.js";

/**
 * @param {import("../../client/protocol.js").Message} message
 * @param {EditHandlers} handlers
 */
export function openEditDialog(message, { submit, onClose }) {
  const field = make("textarea");
  Object.assign(field, { value: getCaption(message), rows: 4, dir: "auto" });
  field.setAttribute("aria-label", t("edit.text"));
  applyFieldDirection(field);
  field.addEventListener("input", () => applyFieldDirection(field));
  guardUnload(() => field.isConnected && field.value !== getCaption(message));
  const saveButton = openMessageDialog({
    title: t("edit.title"),
    content: [field, makeHistoryHint()],
    confirmLabel: t("edit.save"),
    onClose,
    run: async () => {
      const msg = toWellFormed(field.value).trimEnd();
      const formatted = message.agent !== null && hasFormatting(msg);
      if (msg !== getCaption(message)) await submit({ act: "edit", msg, formatted });
    },
  });
  field.addEventListener("keydown", (event) => {
    if (!isSendKey(event)) return;
    event.preventDefault();
    if (!event.repeat) saveButton.click();
  });
}

/**
 * @param {import("../../client/protocol.js").Message} message
 * @param {EditHandlers} handlers
 */
export function openWithdrawDialog({ file, agent }, { submit, onClose }) {
  const content = file ? [make("p", "", t("edit.file_deleted"))] : [];
  if (agent !== null) content.push(makeHistoryHint()); // a customer's earlier texts are deleted
  openMessageDialog({
    title: t("edit.withdraw_title"),
    content,
    confirmLabel: t("edit.withdraw"),
    onClose,
    run: () => submit({ act: "withdraw" }),
  });
}

function makeHistoryHint() {
  return make("p", "edit-hint", t("edit.hint"));
}

/**
 * @param {object} options
 * @param {string} options.title
 * @param {HTMLElement[]} options.content
 * @param {string} options.confirmLabel
 * @param {() => Promise<void>} options.run
 * @param {() => void} options.onClose
 * @returns {HTMLButtonElement} the confirm button
 */
function openMessageDialog({ title, content, confirmLabel, run, onClose }) {
  const cancel = make("button", "light", t("message.cancel"));
  const confirm = make("button", "", confirmLabel);
  const errorLabel = make("p", "problem");
  errorLabel.setAttribute("role", "alert");
  const dialog = make("dialog", "edit-dialog", make("h2", "", title), ...content);
  dialog.append(errorLabel, make("div", "answers", cancel, confirm));
  dialog.setAttribute("aria-label", title);
  cancel.addEventListener("click", () => dialog.close());
  confirm.addEventListener("click", async () => {
    try {
      await whileSaving(dialog, run, [confirm]);
      dialog.close();
    } catch (error) {
      if (dialog.open) setText(errorLabel, describeFailure(error));
      else showError(describeFailure(error));
    }
  });
  openDialog(dialog).then(onClose);
  return confirm;
}

/** @param {unknown} error */
function describeFailure(error) {
  if (error instanceof OutcomeUnknown) return describeError(error);
  return t("edit.failed", { reason: describeError(error) });
}
