/** The dialog behind "View original": an e-mail's complete text, and its download. */

import { api } from "../../chat/session.js";
import { saveBlob } from "../../compose/download.js";
import { describeError } from "../../net/failures.js";
import { openDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { dateFormatter, t } from "../../ui/i18n.js";
import { account } from "../components.js";
import { joinParts } from "../conversation/channels.js";
import { describeAddresses } from "./headers.js";

const formatTime = dateFormatter({ dateStyle: "medium", timeStyle: "short" });

/** @param {string} time */
export function describeSentTime(time) {
  return t("email.sent", { time: formatTime(new Date(time)) });
}

/** @param {string} problem why a mail was not read */
export function describeProblem(problem) {
  if (problem === "too_large") return t("email.too_large");
  return t(problem === "unreadable" ? "email.unreadable" : "email.too_complex");
}

/**
 * @param {import("./envelopes.js").MailEnvelope} mail
 * @param {string} path the mail's REST path
 */
export async function openOriginal(mail, path) {
  const title = mail.subject || t("email.no_subject");
  const text = make("p", "mail-text", mail.problem ? describeProblem(mail.problem) : "…");
  text.tabIndex = 0; // allows keyboard scrolling
  const errorLabel = make("p", "problem");
  errorLabel.setAttribute("role", "alert");
  const onError = (/** @type {unknown} */ error) => setText(errorLabel, describeError(error));
  const download = make("button", "light", t("email.download"));
  download.hidden = !mail.hasOriginal || (mail.problem !== null && account?.role !== "admin");
  download.onclick = () =>
    api.download(`${path}/original`).then((blob) => saveBlob(blob, `mail-${mail.id}.eml`), onError);
  const close = make("button", "", t("files.close"));
  close.onclick = () => dialog.close();
  const buttons = make("div", "answers", download, close);
  const heading = make("h2", "", make("bdi", "", title));
  const dialog = make("dialog", "mail-original", heading, makeFacts(mail), text, errorLabel, buttons);
  dialog.setAttribute("aria-label", title);
  openDialog(dialog);
  if (!mail.problem) await api.request({ path }).then(({ data }) => setText(text, data.text), onError);
}

/** @param {import("./envelopes.js").MailEnvelope} mail */
function makeFacts(mail) {
  const { from, to, cc } = describeAddresses(mail);
  const origin = joinParts(from, mail.sentTime && describeSentTime(mail.sentTime));
  const lines = [origin, to, cc, t(mail.verified ? "email.verified_hint" : "email.unverified_hint")];
  return make("div", "mail-facts", ...lines.filter(Boolean).map((line) => make("p", "", line)));
}
