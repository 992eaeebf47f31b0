/** The editor of replies and articles as a dialog, so that the agent stays in the conversation. */

import { iconButton, setAriaLabel } from "../../shell/forms/parts.js";
import { ReplyEditor } from "../../shell/replies/editor.js";
import { Library } from "../../shell/replies/library.js";
import { openDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

/** @type {ReplyEditor | null} */
let openEditor = null;

/** Remove the questions of an erased customer from the open editor. */
export function reloadEditorQuestions() {
  openEditor?.reloadCustomerTexts();
}

/**
 * @param {import("../../net/api.js").Api} api
 * @param {import("../../client/protocol.js").Account | null} account
 * @returns {Promise<void>} resolves when the dialog closes
 */
export async function editReplies(api, account) {
  const library = new Library(api, account);
  const editor = new ReplyEditor(library);
  const close = iconButton("remove", t("replies.close"), () => dialog.close());
  const head = make("div", "reply-row", make("h2", "", t("pages.replies")), ...editor.actions, close);
  const dialog = Object.assign(make("dialog", "reply-dialog", head, editor.element), { id: "reply-editor" });
  const closed = openDialog(setAriaLabel(dialog, t("pages.replies")));
  openEditor = editor;
  editor.load().then(() => editor.focus());
  await closed;
  editor.close();
  if (openEditor === editor) openEditor = null;
}
