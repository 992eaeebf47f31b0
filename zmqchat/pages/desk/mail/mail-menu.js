/** The menu with "New e-mail" and "Set aside". It exists only for an agent who has a mailbox. */

import { api, observers } from "../../chat/session.js";
import { CoalescedLoad } from "../../net/coalesced-load.js";
import { KEY } from "../../net/protocol.js";
import { nullIfNotFound } from "../../net/rest.js";
import { byId } from "../../ui/dom.js";
import { Menu } from "../../ui/menu.js";
import { account, catchUp, chat, isReadOnly, navigation, reportErrors } from "../components.js";
import { getChannelHint } from "../conversation/channels.js";
import { openNewMail } from "./new-mail.js";
import { openSetAside } from "./set-aside.js";

const opener = byId("mail-more", HTMLButtonElement);
const loader = new CoalescedLoad(async () => {
  opener.hidden = !(await nullIfNotFound(api.request({ path: "/api/mailboxes" })))?.data.length;
  chat.extraRowsChanged();
});

export const hasMailbox = () => !opener.hidden;
export const canWriteMail = () => hasMailbox() && !isReadOnly;

export function activateMailMenu() {
  new Menu(opener, byId("mail-menu", HTMLElement));
  Object.assign(byId("mail-new", HTMLElement), { hidden: isReadOnly, onclick: () => writeMail() });
  byId("mail-set-aside", HTMLElement).onclick = showSetAside;
  // A shop without a mailbox makes no request. One that adds its first is noticed by its first mail.
  let usesMail = opener.dataset.mailboxes === "yes";
  observers.push({
    onEvent: ({ key, data }) => {
      const isFirstMail = !usesMail && account !== null && key === KEY.MESSAGE && getChannelHint(data) === "email";
      const mayHaveChanged = key === KEY.WELCOME || (key === KEY.HIDDEN && data.conversation === null);
      usesMail ||= isFirstMail;
      if (isFirstMail || (usesMail && mayHaveChanged)) reportErrors(loader.request());
    },
  });
}

/** @param {{to?: string, subject?: string, msg?: string}} [fields] */
export function writeMail(fields) {
  openNewMail({ api, user: account?.user ?? "", ...fields, onOpen });
}

export function showSetAside() {
  openSetAside({ api, onOpen, isAdmin: account?.role === "admin" });
}

/** @param {string} conversation */
function onOpen(conversation) {
  catchUp([conversation]);
  navigation.openForReply(conversation);
}
