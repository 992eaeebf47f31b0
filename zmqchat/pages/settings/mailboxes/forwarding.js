/** The address and key with which a mail service hands e-mails over. */

import { attempt, request } from "../../shell/forms/api.js";
import { copyButton } from "../../shell/forms/copy-button.js";
import { Field } from "../../shell/forms/field.js";
import { IS_LOCALHOST } from "../../shell/forms/local-address.js";
import { button, codeBlock, formCard, hint, liveRegion, panel, row } from "../../shell/forms/parts.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

/** @param {import("../cards.js").Card} card */
export function makeForwardingCard(card) {
  const [output, errorLabel] = [make("div"), liveRegion("problem", "alert")];
  const createButton = button(t("forwarding.create"), () => attempt(errorLabel, create));
  const intro = hint(t("forwarding.hint"), " ", IS_LOCALHOST ? t("forwarding.local") : "");
  return formCard(t("forwarding.title"), intro, output, row(createButton), errorLabel);

  async function create() {
    const answers = { yes: t("forwarding.create"), no: t("form.cancel") };
    if (!(await confirmDialog(t("forwarding.question"), answers))) return;
    const { token, url } = await request(`/api/mailboxes/${card.item}/token`, {});
    const { href } = Object.assign(new URL(url, location.origin), { username: "mail", password: token });
    const entries = [
      makeEntry(t("forwarding.others"), href),
      makeEntry("Mailgun", href.replace(/mail$/, "mime")),
      makeEntry(t("forwarding.token"), token),
    ];
    output.replaceChildren(panel(t("secret.once"), ...entries));
    output.querySelector("button")?.focus();
  }
}

/**
 * @param {string} label
 * @param {string} text
 */
function makeEntry(label, text) {
  const code = codeBlock(text);
  return new Field(label, row(code, copyButton(t("form.copy"), code))).element;
}
