/**
 * The landing page for links in e-mails. Nothing happens until a button is pressed, because mail
 * scanners open every link.
 */

import { storeIdentity, storedIdentity } from "./customer/visitor.js";
import { clearLocalData } from "./compose/clear-local-data.js";
import { describeError } from "./net/failures.js";
import { NO_AUTH, Refused, sendRequest } from "./net/rest.js";
import { byId } from "./ui/dom.js";
import { confirmDialog } from "./ui/confirm.js";
import "./ui/theme.js";
import { t } from "./i18n.js";

const LINK = /^#(open|stop)=(.+)$/;
const CHAT = "/";

const [, act, token] = LINK.exec(location.hash) ?? [];
if (act === "open") showForm("open", open);
else if (act === "stop") showForm("stop", stop);
else byId("unusable", HTMLElement).hidden = false;

/** Continue the conversation in this browser. */
async function open() {
  const { data } = await callOwnNode({ path: "/api/identity", body: { mail: token } });
  const user = storedIdentity()?.user;
  if (user && user !== data.user) {
    const answers = { yes: t("mail.replace_yes"), no: t("mail.replace_no") };
    if (!(await confirmDialog(t("mail.replace_question"), answers))) return;
    clearLocalData(user);
  }
  storeIdentity(data);
  location.replace(CHAT);
}

/** Unsubscribe from e-mails. */
async function stop() {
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

/** @param {import("./net/rest.js").RestRequest} question */
function callOwnNode(question) {
  return sendRequest(location.origin, question, NO_AUTH);
}
