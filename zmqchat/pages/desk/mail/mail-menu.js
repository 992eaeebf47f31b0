/** Offers "New e-mail" and "Set aside". They exist only for an agent who has a mailbox. */

import { api, observers } from "../../chat/session.js";
import { CoalescedLoad } from "../../client/coalesced-load.js";
import { KEY } from "../../client/protocol.js";
import { nullIfNotFound } from "../../client/rest.js";
import { linkedFilter } from "../../shell/address.js";
import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { account, chat, isReadOnly, panes, renderWithThread, reportErrors } from "../components.js";
import { getChannelHint } from "../conversation/channels.js";
import { SetAside } from "../set-aside/set-aside.js";
import { writeMail } from "../writing/letter/open-letter.js";

const opener = byId("mail-new", HTMLButtonElement);
/** @type {{id: string}[]} */
let mailboxes = [];
/** @type {SetAside | null} */
let setAside = null;
const loader = new CoalescedLoad(async () => {
  mailboxes = (await nullIfNotFound(api.request({ path: "/api/mailboxes" })))?.data ?? [];
  opener.hidden = !canWriteMail();
  if (hasMailbox()) setAside ??= new SetAside();
  renderWithThread();
});

export const hasMailbox = () => mailboxes.length > 0;
export const listMailboxes = () => mailboxes;
export const canWriteMail = () => hasMailbox() && !isReadOnly;
export const getSetAside = () => setAside;

export function activateMailMenu() {
  opener.onclick = () => writeMail();
  opener.onpointerenter = () => (opener.title = t("new_mail.title"));
  // A paused mailbox is not listed, but its page links to its set-aside mail.
  const isLinked = account !== null && linkedFilter.get("list") === "set-aside";
  if (isLinked || panes.setAside !== null) setAside = new SetAside();
  if (isLinked) setAside?.open();
  // A shop without a mailbox makes no request. One that adds its first is noticed by its first mail.
  let usesMail = opener.dataset.mailboxes === "yes";
  const wasWriting = history.state?.pane === "chat" && chat.name === null && panes.setAside === null;
  if (usesMail && wasWriting && !isReadOnly) writeMail(); // after a reload
  observers.push({
    onEvent: ({ key, data }) => {
      const isMail = () => key === KEY.SET_ASIDE || (key === KEY.MESSAGE && getChannelHint(data) === "email");
      const isFirstMail = !usesMail && account !== null && isMail();
      const mayHaveChanged = key === KEY.WELCOME || (key === KEY.HIDDEN && data.conversation === null);
      usesMail ||= isFirstMail;
      if (isFirstMail || (usesMail && mayHaveChanged)) reportErrors(loader.request());
    },
  });
}
