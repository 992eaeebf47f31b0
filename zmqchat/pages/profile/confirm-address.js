/** Warns that the agent's e-mail address is unconfirmed, and confirms it with the e-mailed link. */

import { Refused } from "../client/rest.js";
import { describeError } from "../net/failures.js";
import { confirmAddress, CONFIRMATION_KEY, requestConfirmationLink } from "../net/profile.js";
import { button, formCard, hint, liveRegion, row } from "../shell/forms/parts.js";
import { tabStorage } from "../ui/browser/storage.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

const BAD_LINK_CODES = ["bad_argument", "forbidden"];

export class ConfirmAddressCard {
  #state = liveRegion();
  #nextStep = hint();
  #result = liveRegion("form-hint");
  // The link waits for a click beside the address: a stranger who got it could pass it on.
  #confirm = button(t("own_address.confirm"), () => this.#useLink(), "");
  #resend = button(t("own_address.resend"), () => this.#requestLink());
  #token = tabStorage.get(CONFIRMATION_KEY) ?? "";
  #onChange;

  /** @param {(profile: import("../net/profile.js").Profile) => void} onChange */
  constructor(onChange) {
    this.#onChange = onChange;
    tabStorage.set(CONFIRMATION_KEY, "");
    const parts = [this.#state, this.#nextStep, row(this.#confirm, this.#resend), this.#result];
    this.element = formCard(t("own_address.title"), make("div", "form-stack", ...parts));
    this.element.id = "confirm-address";
    this.element.tabIndex = -1;
    this.element.hidden = !this.#token;
  }

  /**
   * Once visible, the card stays, so that it reports the confirmation.
   * @param {import("../net/profile.js").Profile} profile
   */
  show({ email, emailConfirmed, canSendMail }) {
    this.element.hidden = !email || (emailConfirmed && this.element.hidden);
    const state = emailConfirmed ? "own_address.confirmed" : "own_address.unconfirmed";
    setText(this.#state, t(state, { email }));
    setText(this.#nextStep, t(canSendMail ? "own_address.open_link" : "own_address.no_mail"));
    this.#nextStep.hidden = emailConfirmed || Boolean(this.#token);
    this.#confirm.hidden = emailConfirmed || !this.#token;
    this.#resend.hidden = this.#nextStep.hidden || !canSendMail;
  }

  async #useLink() {
    try {
      const profile = await confirmAddress(this.#token);
      this.#token = "";
      setText(this.#result, "");
      this.#onChange(profile);
    } catch (error) {
      const isInvalid = error instanceof Refused && BAD_LINK_CODES.includes(error.code);
      setText(this.#result, isInvalid ? t("own_address.bad_link") : describeError(error));
      if (!isInvalid) return;
      this.#token = "";
      this.#confirm.hidden = true;
      this.#resend.hidden = false;
    }
    this.element.focus(); // the button has disappeared
  }

  async #requestLink() {
    setText(this.#result, "");
    try {
      this.#onChange(await requestConfirmationLink());
      setText(this.#result, t("own_address.resent"));
    } catch (error) {
      setText(this.#result, describeError(error));
    }
  }
}
