/**
 * Asks for the customer's name after their first message, and for an e-mail address if no agent is
 * available. The customer can change both later in the preferences menu. A site can show the form
 * before the first message, disable it, or make it required. A required form replaces the message
 * field.
 */

import { byId, setText } from "../ui/dom.js";
import { describeError } from "../net/failures.js";
import { browserStorage } from "../ui/storage.js";
import { t, watchLanguage } from "../i18n.js";
import { site, siteText } from "./site-settings.js";

const STATE_KEY = "zmqchat-asked"; // storage key; holds "" or one of the four states below
const OPEN = "open"; // the form is showing
const ASKED_NAME = "name"; // the form was submitted or dismissed
const ASKED_EMAIL = "email"; // the same, but while no agent was available
const COMPLETED = "completed"; // the required form was filled in
const EXPANDED_CLASS = "opened"; // without this class, small screens show a single line
const TOUCH_QUERY = "(pointer: coarse)"; // matches devices with an on-screen keyboard

/** Reset the form's state for the next user of this browser. */
export function resetContactForm() {
  browserStorage.set(STATE_KEY, "");
}

/** @param {boolean} isAway whether no agent is available */
export function getContactPrompt(isAway) {
  const optionalKey = isAway ? "contact.away" : "contact.online";
  const { ask, question } = site.contact;
  return siteText(question) || t(ask === "required" ? "contact.required" : optionalKey);
}

export class ContactForm {
  #form = byId("reach", HTMLFormElement); // the form's ids and text keys have the prefix "reach"
  #name = byId("reach-name", HTMLInputElement);
  #email = byId("reach-email", HTMLInputElement);
  #errorLabel = byId("reach-problem", HTMLElement);
  #save;
  #getCurrentName;
  #canRename;
  #hasName; // whether the customer or the site has already given a name
  #isRequired = site.contact.ask === "required";
  #isAway = false;
  #isOpenedByUser = false; // whether the form was opened from the preferences menu
  #savedEmail = "";

  /**
   * @param {object} options
   * @param {string} options.name the name already chosen, or ""
   * @param {() => string} options.currentName returns the name that agents see
   * @param {boolean} options.canRename whether the customer can change that name
   * @param {(changed: {name?: string, email?: string}) => Promise<void>} options.save
   */
  constructor({ name, currentName, canRename, save }) {
    this.#save = save;
    this.#getCurrentName = currentName;
    this.#canRename = canRename;
    this.#name.value = name;
    this.#name.hidden = !canRename;
    this.#name.required = this.#isRequired && canRename;
    this.#email.required = this.#isRequired;
    this.#hasName = name !== "";
    // In the widget, ask even if the name is known. The browser may delete the identity within
    // days, and e-mail is then the only way to reach the customer.
    const canSkipForm = this.#hasName && !browserStorage.isDelegated;
    if (canSkipForm && !browserStorage.get(STATE_KEY)) browserStorage.set(STATE_KEY, ASKED_NAME);
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#submit();
    });
    byId("reach-skip", HTMLButtonElement).addEventListener("click", () => this.#close());
    byId("reach-more", HTMLButtonElement).addEventListener("click", () => this.#expand());
    watchLanguage(() => this.#render());
    this.#render();
  }

  /** @param {boolean} isAway whether no agent is available */
  setAway(isAway) {
    this.#isAway = isAway;
    this.#render();
  }

  /** Show the form after a customer message, unless the customer has already responded to it. */
  onCustomerMessage() {
    if (this.#isDone) return;
    browserStorage.set(STATE_KEY, OPEN);
    this.#render();
    if (this.#isRequired) this.#expand();
  }

  /** @param {string} email the address on record */
  setEmail(email) {
    if (!this.#email.value) this.#email.value = email;
    this.#savedEmail = email;
    if (email && this.#isRequired) browserStorage.set(STATE_KEY, COMPLETED);
    else if (email && this.#hasName) browserStorage.set(STATE_KEY, ASKED_EMAIL);
    this.#render();
  }

  /** Show the form even if the customer has already responded to it. */
  open() {
    this.#isOpenedByUser = true;
    this.#name.value ||= this.#getCurrentName();
    this.#render();
    this.#expand();
  }

  get #isDone() {
    const state = browserStorage.get(STATE_KEY);
    if (site.contact.ask === "off" || state === COMPLETED) return true;
    if (this.#isRequired) return false;
    if (this.#isAway && !this.#savedEmail) return state === ASKED_EMAIL;
    return state === ASKED_NAME || state === ASKED_EMAIL || !this.#canRename;
  }

  #render() {
    const isDue = site.contact.when === "before" || browserStorage.get(STATE_KEY) === OPEN;
    const shouldAsk = isDue && !this.#isDone;
    if (this.#form.classList.toggle("required", shouldAsk && this.#isRequired)) {
      this.#form.classList.add(EXPANDED_CLASS);
    }
    // The widget collapses only the default prompt; a site's custom prompt is always shown in full.
    const isDefault = site.contact.when !== "before" && !siteText(site.contact.question);
    this.#form.classList.toggle("brief", isDefault);
    this.#form.hidden = !(this.#isOpenedByUser || shouldAsk);
    setText(byId("reach-words", HTMLElement), getContactPrompt(this.#isAway));
  }

  #expand() {
    this.#form.classList.add(EXPANDED_CLASS);
    (this.#canRename ? this.#name : this.#email).focus();
  }

  #close() {
    this.#form.classList.remove(EXPANDED_CLASS);
    if (!this.#isRequired) browserStorage.set(STATE_KEY, this.#isAway ? ASKED_EMAIL : ASKED_NAME);
    else if (this.#savedEmail) browserStorage.set(STATE_KEY, COMPLETED);
    this.#isOpenedByUser = false;
    this.#render();
    if (!matchMedia(TOUCH_QUERY).matches) byId("text", HTMLTextAreaElement).focus();
  }

  async #submit() {
    const [name, email] = [this.#name, this.#email].map(({ value }) => value.trim());
    this.#name.value = name; // so that a name consisting only of spaces fails validation
    if (!this.#form.reportValidity()) return;
    this.#errorLabel.textContent = "";
    this.#form.toggleAttribute("aria-busy", true);
    try {
      await this.#save({
        name: name && name !== this.#getCurrentName() ? name.normalize("NFC") : undefined,
        email: email === this.#savedEmail ? undefined : email,
      });
    } catch (error) {
      this.#errorLabel.textContent = describeError(error);
      this.#errorLabel.scrollIntoView({ block: "nearest" });
      return;
    } finally {
      this.#form.toggleAttribute("aria-busy", false);
    }
    this.#savedEmail = email;
    this.#close();
  }
}
