/** The dialog behind "View original": an e-mail's HTML or complete text, and its download. */

import { api } from "../../chat/session.js";
import { saveBlob } from "../../compose/download.js";
import { describeError } from "../../net/failures.js";
import { openDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { dateFormatter, t } from "../../ui/i18n.js";
import { account } from "../components.js";
import { joinParts } from "../conversation/channels.js";
import { describeAddresses } from "./headers.js";
import { loadText } from "./card-extras.js";

// Never add allow-scripts: the frame has the desk's origin, so that the desk can measure and print it.
const SANDBOX = "allow-same-origin allow-popups allow-popups-to-escape-sandbox allow-modals";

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
  const text = make("div", "mail-text", mail.problem ? describeProblem(mail.problem) : "…");
  text.tabIndex = 0; // allows keyboard scrolling
  const errorLabel = make("p", "problem");
  errorLabel.setAttribute("role", "alert");
  const onError = (/** @type {unknown} */ error) => setText(errorLabel, describeError(error));
  const download = make("button", "quiet", t("email.download"));
  download.hidden = !mail.hasOriginal || (mail.problem !== null && account?.role !== "admin");
  download.onclick = () =>
    api.download(`${path}/original`).then((blob) => saveBlob(blob, `mail-${mail.id}.eml`), onError);
  const close = make("button", "light", t("files.close"));
  close.onclick = () => dialog.close();
  const buttons = make("div", "answers", download, close);
  const heading = make("h2", "", make("bdi", "", title));
  const dialog = make("dialog", "mail-original", heading, makeFacts(mail), text, errorLabel, buttons);
  dialog.setAttribute("aria-label", title);
  openDialog(dialog);
  if (mail.problem) return;
  // A frame hides the cause of its failure, so ask again.
  const explain = () =>
    api.download(`${path}/html`).then(() => setText(errorLabel, t("failed.unreachable")), onError);
  const frame = mail.hasOriginal && (await showFrame(text, `${path}/html`, title, explain));
  if (!frame) return loadText(text, path, "text");
  frame.addEventListener("keydown", ({ key }) => key === "Escape" && dialog.close());
  const printButton = make("button", "quiet", t("email.print"));
  printButton.onclick = () => {
    frame.document.getElementById("print-heading")?.replaceChildren(heading.cloneNode(true), makeFacts(mail));
    frame.print();
  };
  const count = frame.document.querySelectorAll("img:not([src])").length;
  buttons.prepend(make("span", "mail-facts", count > 0 ? t("email.omitted", { count }) : ""), printButton);
}

/**
 * @param {HTMLElement} placeholder
 * @param {string} src
 * @param {string} title
 * @param {() => void} onFailure
 * @returns {Promise<Window | null>} null if the mail has no HTML, or the request failed
 */
async function showFrame(placeholder, src, title, onFailure) {
  const frame = make("iframe");
  frame.setAttribute("sandbox", SANDBOX);
  Object.assign(frame, { title, src, height: "0" });
  placeholder.after(frame);
  await new Promise((resolve) => (frame.onload = resolve));
  const page = frame.contentDocument;
  const root = page?.getElementById("print-heading")?.closest("html");
  const isEmpty = page?.URL === frame.src && page.body?.textContent === "";
  if (!root && !isEmpty) onFailure();
  (root ? placeholder : frame).remove();
  if (!root) return null;
  frame.height = String(root.scrollHeight + 1);
  return frame.contentWindow;
}

/** @param {import("./envelopes.js").MailEnvelope} mail */
function makeFacts(mail) {
  const { from, via, to, cc } = describeAddresses(mail);
  const origin = joinParts(from, via, mail.sentTime && describeSentTime(mail.sentTime));
  const lines = [origin, to, cc, t(mail.verified ? "email.verified_hint" : "email.unverified_hint")];
  return make("div", "mail-facts", ...lines.filter(Boolean).map((line) => make("p", "", line)));
}
