/**
 * "Answer somebody else": starts a conversation with the person whom a form or a forward names.
 *
 * @typedef {import("./envelopes.js").MailEnvelope} MailEnvelope
 */

import { api } from "../../chat/session.js";
import { describeError } from "../../net/failures.js";
import { Refused, rethrowUnexpected } from "../../client/rest.js";
import { button, liveRegion, setAriaLabel } from "../../shell/forms/parts.js";
import { openDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { whileSaving } from "../../ui/readiness.js";
import { showError } from "../../ui/toasts.js";
import { chat, delivery, isReadOnly, listFeed } from "../components.js";
import { usesMail } from "../conversation/channels.js";
import { carryAnswer, fetchFiles } from "../letters/carry.js";
import { forwardMail } from "../letters/open-letter.js";
import { isImportedMail } from "./envelopes.js";
import { canWriteMail } from "./mail-menu.js";
import { getDraftMail, getEnvelopes } from "./threads.js";

const MAX_ADDRESS_CHARS = 254;
const MAX_NAME_CHARS = 64;

export function canRedirect(mail = getDraftMail()) {
  return mail !== undefined && !mail.redirected && !isReadOnly && usesMail(chat.name);
}

export const canForward = (mail = getDraftMail()) => mail !== undefined && canWriteMail();

export function forwardLatest() {
  const mail = getDraftMail();
  if (mail) forwardReceived(mail);
}

/** @param {MailEnvelope} mail a repeated picture may be a logo, so it starts left out too */
function forwardReceived({ id, seq, foldedSeqs, repeatedPictures = [] }) {
  forwardMail({ id, seq, foldedSeqs: [...foldedSeqs, ...repeatedPictures.map((one) => one.seq)] });
}

/** @param {number} seq */
function isSentMail(seq) {
  const answer = chat.messages.find((one) => one.seq === seq && one.sender !== one.conversation);
  return Boolean(delivery.findSent(seq) || (answer && isImportedMail(answer)));
}

/** @param {number} seq a message of the open conversation */
export function listMailActions(seq) {
  const mail = getEnvelopes().find(seq);
  const run = () => (mail ? forwardReceived(mail) : forwardMail({ seq }));
  const forward = { name: "forward", label: t("letter.forward"), run };
  if (!mail || chat.messages.some((one) => one.seq === seq && one.agent !== null))
    return (mail || isSentMail(seq)) && canWriteMail() ? [forward] : [];
  const other = {
    name: "person",
    label: t("other_customer.open"),
    run: () => answerSomebodyElse(mail),
  };
  return [...(canForward(mail) ? [forward] : []), ...(canRedirect(mail) ? [other] : [])];
}

export async function answerSomebodyElse(mail = getDraftMail()) {
  if (!mail || !canRedirect(mail)) return showError(t("route.no_recipient"));
  const source = chat.name ?? "";
  let files = /** @type {File[]} */ ([]);
  const dialog = makeDialog(mail, async (body) => {
    files = await fetchFiles();
    if (!dialog.open) return null;
    return api.changes.send("/api/conversations/{user}/mails/{mail}/redirect", {
      params: { user: source, mail: mail.id },
      body,
      repeat: "safe",
    });
  });
  const conversation = await openDialog(dialog);
  if (!conversation || chat.name !== source) return;
  listFeed.catchUp([conversation]);
  carryAnswer(conversation, files);
}

/**
 * @param {MailEnvelope} mail
 * @param {(body: ApiSchemas["OtherRecipient"]) => Promise<any>} redirect
 */
function makeDialog(mail, redirect) {
  const { rows, getBody } = makeFields(mail);
  const [title, problem] = [t("other_customer.title"), liveRegion("problem", "alert")];
  const cancel = button(t("message.cancel"), () => dialog.close(), "quiet");
  const buttons = make("div", "answers", cancel, make("button", "", t("mail.continue")));
  const form = make(
    "form",
    "question",
    make("h2", "", title),
    make("p", "", t("other_customer.effect")),
  );
  form.append(...rows, problem, buttons);
  const dialog = setAriaLabel(make("dialog", "person-dialog", form), title);
  dialog.dataset.customer = chat.name ?? "";
  form.onsubmit = async (event) => {
    event.preventDefault();
    try {
      const response = await whileSaving(form, () => redirect(getBody()));
      if (response) dialog.close(response.data.conversation);
    } catch (error) {
      rethrowUnexpected(error);
      const isBad =
        error instanceof Refused && error.code === "bad_argument" && error.field !== "name";
      setText(problem, isBad ? t("other_customer.bad_address") : describeError(error));
    }
  };
  return dialog;
}

/** @param {MailEnvelope} mail */
function makeFields({ suggested, sender, via, kind }) {
  const address = Object.assign(make("input"), {
    dir: "ltr",
    inputMode: "email",
    autocapitalize: "none",
    required: true,
    maxLength: MAX_ADDRESS_CHARS,
    value: suggested?.address ?? "",
  });
  const name = Object.assign(make("input"), {
    dir: "auto",
    maxLength: MAX_NAME_CHARS,
    value: suggested?.name ?? "",
  });
  const always = Object.assign(make("input"), { type: "checkbox" });
  const from = (via ?? sender)?.address ?? "";
  const hint = make("small", "", t("other_customer.always_hint", { address: from }));
  const choice = make(
    "label",
    "choice",
    always,
    make("span", "person-summary", t("other_customer.always"), hint),
  );
  return {
    rows: [
      make("label", "person-field", t("contact.email"), address),
      make("label", "person-field", t("customer.name"), name),
      from && kind !== "forward" ? choice : "",
    ],
    getBody: () => ({
      address: address.value.trim(),
      name: name.value.trim(),
      always: always.checked,
    }),
  };
}
