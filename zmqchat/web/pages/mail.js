/**
 * The landing page for links in e-mails. Nothing happens until a button is pressed, because mail
 * scanners open every link.
 */

import { storeIdentity, loadIdentity } from "./customer/visitor.js";
import { clearLocalData } from "./compose/clear-local-data.js";
import { describeError } from "./net/failures.js";
import { NO_AUTH, Refused, sendRequest } from "./net/rest.js";
import { byId } from "./ui/dom.js";
import { confirmDialog } from "./ui/confirm.js";
import "./ui/theme.js";
import { t } from "./i18n.js";

const LINK = /^#(open|stop)=(.+)$/;
const CHAT_PATH = "/";

const [, linkType, token] = LINK.exec(location.hash) ?? [];
if (linkType === "open") showForm("open", openConversation);
else if (linkType === "stop") showForm("stop", unsubscribe);
else byId("unusable", HTMLElement).hidden = false;

/** Continue the conversation in this browser. */
async function openConversation() {
  const { data } = await callOwnNode({ path: "/api/identity", body: { mail: token } });
  const user = loadIdentity()?.user;
  if (user && user !== data.user) {
    const answers = { yes: t("mail.replace_yes"), no: t("mail.replace_no") };
    if (!(await confirmDialog(t("mail.replace_question"), answers))) return;
    clearLocalData(user);
  }
  storeIdentity(data);
  location.replace(CHAT_PATH);
}

/** Unsubscribe from e-mails. */
async function unsubscribe() {
  await callOwnNode({ path: "/api/mail/stop", query: { token }, body: {} });
  byId("stop", HTMLElement).hidden = true;
  byId("stopped", HTMLElement).hidden = false;
}

/**
 * Show a form that runs an action and reports its errors.
 * @param {string} id
 * @param {() => Promise<void>} action
 */
function showForm(id, action) {
  const form = byId(id, HTMLFormElement);
  const button = /** @type {HTMLButtonElement} */ (form.querySelector("button"));
  form.hidden = false;
  button.focus();
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    button.disabled = true;
    try {
      await action();
    } catch (error) {
      const isExpired = error instanceof Refused && error.code === "unauthenticated";
      const text = isExpired ? t("mail.unusable") : describeError(error);
      byId(`${id}-problem`, HTMLElement).textContent = text;
    }
    button.disabled = false;
  });
}

/** @param {import("./net/rest.js").RestRequest} request */
function callOwnNode(request) {
  return sendRequest(location.origin, request, NO_AUTH);
}
