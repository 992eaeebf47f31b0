/** The dialog that lists the e-mails that opened no conversation. */

import { button, setAriaLabel } from "../../shell/forms/parts.js";
import { makeSetAsideList } from "../../shell/set-aside-list.js";
import { openDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

/**
 * @param {{api: import("../../net/api.js").Api, onOpen: (conversation: string) => unknown,
 *   isAdmin?: boolean}} options
 * @returns {Promise<void>} resolves when the dialog closes
 */
export async function openSetAside({ api, onOpen, isAdmin }) {
  const dialog = setAriaLabel(make("dialog", "set-aside-dialog"), t("set_aside.title"));
  const close = button(t("replies.close"), () => dialog.close(), "quiet");
  const list = makeSetAsideList({
    request: async (path, body, timeoutMs) => (await api.request({ path, body, timeoutMs })).data,
    onOpen: (name) => dialog.close(name),
    isAdmin,
  });
  dialog.append(make("header", "", make("h2", "", t("set_aside.title")), close), list);
  const conversation = await openDialog(dialog);
  if (conversation) onOpen(conversation);
}
