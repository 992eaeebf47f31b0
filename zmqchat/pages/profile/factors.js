/**
 * The profile page's card for passkeys, the authenticator app and recovery codes.
 *
 * @typedef {object} Factor
 * @property {string} id
 * @property {"passkey" | "totp"} kind
 * @property {string} label
 * @property {number} createdAt milliseconds since 1970
 * @property {number | null} usedAt
 */

import { addFactor, askForPassword, showRecoveryCodes } from "../shell/factors/dialogs.js";
import { button, ensureId, formCard, hint, iconButton, liveRegion, row } from "../shell/forms/parts.js";
import { goToSignIn } from "../net/account.js";
import { Refused } from "../client/rest.js";
import { confirmDialog } from "../ui/dialog.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { account, attempt, request } from "../shell/forms/api.js";
import { formatTimeAgo } from "../shell/forms/formats.js";
import { keepLoaded } from "../shell/forms/loading.js";

const FACTORS_PATH = "/api/me/factors";

export class FactorsCard {
  #list = make("ul", "factors");
  #status = liveRegion("form-hint");
  #errorLabel = liveRegion("problem", "alert");
  #addButton = button(t("factor.add"), () => this.#run(() => this.#addFactor()));
  #renewButton = button(t("factor.new_codes"), () => this.#run(renewCodes), "quiet");
  /** @type {Factor[]} */
  #factors = [];
  #stored = keepLoaded(() => request(FACTORS_PATH), (stored) => this.#show(stored));

  constructor() {
    const actions = row(this.#addButton, this.#renewButton);
    this.#renewButton.hidden = true;
    this.element = formCard(t("factor.title"), this.#status, this.#list, this.#errorLabel, actions);
  }

  /** @param {{factors: Factor[], recoveryCodesLeft: number, required: boolean}} stored */
  #show({ factors, recoveryCodesLeft: remaining, required }) {
    const hasFactors = factors.length > 0;
    const offText = t(required ? "factor.required" : "factor.off");
    this.#factors = factors;
    this.#list.replaceChildren(...this.#factors.map((factor) => this.#makeRow(factor)));
    this.#list.hidden = this.#renewButton.hidden = !hasFactors;
    setText(this.#status, hasFactors ? t("factor.on", { remaining }) : offText);
  }

  /** @param {Factor} factor */
  #makeRow({ id, kind, label, createdAt, usedAt }) {
    const details = [
      label,
      t("factor.added", { time: formatTimeAgo(createdAt) }),
      usedAt && t("devices.used", { time: formatTimeAgo(usedAt) }),
    ];
    const title = t(kind === "totp" ? "factor.totp" : "factor.passkey");
    const name = make("div", "", title, hint(details.filter(Boolean).join(" · ")));
    const remove = iconButton("remove", t("factor.remove"), () => this.#run(() => removeFactor(id)));
    remove.setAttribute("aria-describedby", ensureId(name));
    return make("li", "form-row", name, remove);
  }

  /** @param {() => Promise<unknown>} action */
  async #run(action) {
    await attempt(this.#errorLabel, () => action().then(() => this.#stored.refresh()));
    if (document.activeElement === document.body) this.#addButton.focus(); // a button was removed
  }

  async #addFactor() {
    const challenge = await requestWithReauth("setup");
    let intro = this.#factors.length === 0 ? t("factor.signs_out") : "";
    if (this.#factors.some(({ kind }) => kind === "totp")) intro = t("factor.replaces_app");
    if (challenge) await addFactor(challenge, (body) => request(FACTORS_PATH, body), intro);
  }
}

/** @param {string} id */
async function removeFactor(id) {
  if (await confirmAction(t("factor.remove_question"), t("factor.remove"))) {
    await requestWithReauth(`${id}/remove`);
  }
}

async function renewCodes() {
  if (!(await confirmAction(t("factor.new_codes_question"), t("factor.new_codes")))) return;
  const result = await requestWithReauth("recovery-codes");
  if (result) await showRecoveryCodes(result.recoveryCodes);
}

/**
 * Send a request that requires a recent sign-in or the password. Returns null if the user cancels.
 * @param {string} action
 */
async function requestWithReauth(action) {
  const send = (body = {}) => request(`${FACTORS_PATH}/${action}`, body);
  try {
    return await send();
  } catch (error) {
    if (!(error instanceof Refused && error.code === "forbidden")) throw error;
  }
  if (account.hasPassword) return askForPassword(send);
  if (await confirmAction(t("factor.sign_in_again"), t("sign_in.title"))) goToSignIn("");
  return null;
}

/**
 * @param {string} question
 * @param {string} confirmLabel
 */
function confirmAction(question, confirmLabel) {
  return confirmDialog(question, { yes: confirmLabel, no: t("form.cancel") });
}
