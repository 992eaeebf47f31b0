/** Offers "New e-mail" and "Set aside". They exist only for an agent who has a mailbox. */

import { api, observers } from "../../chat/session.js";
import { KEY } from "../../client/protocol.js";
import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { linkedFilter } from "../../shell/address.js";
import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { account, chat, isReadOnly, panes, renderWithThread, roster } from "../components.js";
import { getChannelHint, getCustomerChannel } from "../conversation/channels.js";
import { SetAside } from "../set-aside/set-aside.js";
import { listsResynced } from "../state/signals.js";
import { resumeMail, writeMail } from "../letters/open-letter.js";

const opener = byId("mail-new", HTMLButtonElement);
/** @type {SetAside | null} */
let setAside = null;
const loadMailboxes = async () => (await nullIfNotFound(api.get("/api/mailboxes")))?.data ?? [];
const mailboxes = new Resource(loadMailboxes, () => {
  opener.hidden = !canWriteMail();
  if (hasMailbox()) setAside ??= new SetAside();
  renderWithThread();
});

export const hasMailbox = () => listMailboxes().length > 0;
export const listMailboxes = () => mailboxes.data ?? [];
export const areMailboxesLoading = () => opener.dataset.mailboxes === "yes" && !mailboxes.data;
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
  if (usesMail && wasWriting && !isReadOnly) resumeMail();
  listsResynced.subscribe(() => {
    if (usesMail || account === null) return;
    usesMail = roster.names.some((name) => getCustomerChannel(name) === "email");
    if (usesMail) mailboxes.open("");
  });
  observers.push({
    onEvent: ({ key, data }) => {
      const isMail = () => key === KEY.SET_ASIDE || (key === KEY.MESSAGE && getChannelHint(data) === "email");
      const isFirstMail = !usesMail && account !== null && isMail();
      const isFirstConnection = key === KEY.WELCOME && mailboxes.key === null;
      usesMail ||= isFirstMail;
      if (isFirstMail || (usesMail && isFirstConnection)) mailboxes.open("");
    },
  });
}
