/** Signing in to a Microsoft mailbox with a device code, and the preparation that it needs. */

import { describeError } from "../../net/failures.js";
import { Unreachable } from "../../net/rest.js";
import { request, TEST_TIMEOUT_MS } from "../../shell/forms/api.js";
import { copyButton } from "../../shell/forms/copy-button.js";
import {
  button,
  codeBlock,
  disclosure,
  ensureId,
  externalLink,
  hint,
  liveRegion,
  row,
  setAriaLabel,
} from "../../shell/forms/parts.js";
import { openDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

const ENTRA_HOST = "entra.microsoft.com";
const SLOW_DOWN_S = 5; // RFC 8628, section 3.5

export function makeMicrosoftGuide() {
  const steps = make(
    "ol",
    "channel-guide",
    make("li", "", t("microsoft.register"), " ", externalLink(ENTRA_HOST, `https://${ENTRA_HOST}/`)),
    make("li", "", t("microsoft.public_client")),
    make("li", "", t("microsoft.permissions")),
    make("li", "", t("microsoft.mail_apps")),
    make("li", "", t("microsoft.copy_ids")),
  );
  return Object.assign(disclosure(t("microsoft.guide"), steps), { open: true });
}

/**
 * @param {import("../cards.js").Card} card
 * @returns {Promise<boolean>} whether the admin has signed in
 */
export async function signInToMicrosoft(card) {
  const path = `/api/mailboxes/${card.item}/oauth`;
  const grant = await request(path, {}, TEST_TIMEOUT_MS);
  const { dialog, showFailure } = makeDialog(grant, card.values["address"]);
  const closed = openDialog(dialog);
  waitForSignIn(path, grant, dialog).then(
    ({ state, detail }) => (state === "done" ? dialog.close(state) : showFailure(detail)),
    (error) => showFailure(describeError(error)),
  );
  if ((await closed) !== "done") return false;
  card.update({ secret: "stored" });
  return true;
}

/**
 * @param {{userCode: string, verificationUri: string}} grant
 * @param {string} address
 */
function makeDialog({ userCode, verificationUri }, address) {
  const code = Object.assign(codeBlock(userCode), { id: "device-code" });
  const intro = make("p", "", t("microsoft.enter_code", { address }));
  const actions = row(copyButton(t("form.copy"), code), externalLink(t("microsoft.open"), verificationUri));
  const content = liveRegion("form-stack");
  content.append(intro, code, actions, hint(t("microsoft.waiting")));
  const close = button(t("channels.close"), () => dialog.close());
  const title = make("h2", "", t("microsoft.sign_in"));
  const body = make("div", "question", title, content, make("div", "answers", close));
  const dialog = setAriaLabel(make("dialog", "settings-dialog", body), t("microsoft.sign_in"));
  dialog.setAttribute("aria-describedby", `${ensureId(intro)} ${code.id}`);
  return { dialog, showFailure };

  /** @param {string} [detail] */
  function showFailure(detail) {
    content.replaceChildren(make("p", "problem", t("microsoft.failed")), detail ? codeBlock(detail) : "");
    close.focus();
  }
}

/**
 * @param {string} path
 * @param {{handle: string, intervalS: number, expiresInS: number}} grant
 * @param {HTMLDialogElement} dialog closing it ends the wait
 * @returns {Promise<{state: string, detail?: string}>}
 */
async function waitForSignIn(path, { handle, intervalS, expiresInS }, dialog) {
  const deadline = Date.now() + expiresInS * 1000;
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, intervalS * 1000));
    if (!dialog.open || Date.now() > deadline) return { state: "failed" };
    try {
      const result = await request(`${path}/poll`, { handle }, TEST_TIMEOUT_MS);
      if (result.state !== "pending") return result;
      if (result.slowDown) intervalS += SLOW_DOWN_S;
    } catch (error) {
      if (!(error instanceof Unreachable)) throw error;
    }
  }
}
