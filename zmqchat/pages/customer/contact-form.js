/**
 * The form for the customer's name and e-mail address, above the message field.
 *
 * It opens from the menu. It appears by itself only on a site that asks before the first message,
 * has its own question, or requires an answer; a required form replaces the message field. Other
 * sites ask only for the address, in the conversation (follow-up.js).
 *
 * @typedef {{email: string, unsubscribed?: boolean}} Contact
 */

import { byId, metaContent, setText } from "../ui/dom.js";
import { describeError } from "../net/failures.js";
import { hasTouchKeyboard } from "../ui/enter-key.js";
import { browserStorage } from "../ui/browser/storage.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { site, siteText } from "./site-settings.js";
import { isSaving, whileSaving } from "../ui/readiness.js";

const STATE_KEY = "zmqchat-asked"; // storage key; holds "" or one of the four states below
const OPEN = "open"; // the form is showing
const ASKED_NAME = "name"; // the form was submitted or dismissed
const ASKED_EMAIL = "email"; // the same, but while no agent was available
const COMPLETED = "completed"; // the required form was filled in
const EXPANDED_CLASS = "opened"; // without this class, small screens show a single line
const ADDRESS = /^\s*[^\s@]+@[^\s@]+\.[^\s@]+\s*$/;
export const GENERATED_NAME = /\p{Nd}{6}/u; // "Visitor 123456", in any language

/** Reset the form's state for the next user of this browser. */
export function resetContactForm() {
  browserStorage.set(STATE_KEY, "");
}

export const sendsMail = metaContent("zmqchat-sends-mail") === "yes";

/** Whether the site's settings make this form appear by itself. */
export function hasSiteForm() {
  const { ask, when, question } = site.contact;
  return ask !== "off" && (ask === "required" || when === "before" || siteText(question) !== "");
}

/** Whether the site's form asks for an address. Its own question or requirement always does. */
function asksForEmail() {
  return sendsMail || site.contact.ask === "required" || Boolean(siteText(site.contact.question));
}

/**
 * Show the question and the fields of the site's form.
 * @param {boolean} isAway whether no agent is available
 * @returns {boolean} whether it has anything to ask
 */
export function layOutContactForm(isAway, canRename = true) {
  const [hasName, hasEmail] = [canRename, asksForEmail()];
  /** @type {import("../ui/i18n.js").Key} */
  let key = hasName ? "contact.online" : "contact.email_only";
  if (site.contact.ask === "required") key = "contact.required";
  else if (!hasEmail) key = "contact.name_only";
  else if (isAway) key = "contact.away";
  showFields(siteText(site.contact.question) || t(key), hasName, hasEmail);
  return hasName || hasEmail;
}

/**
 * @param {string} question
 * @param {boolean} hasName
 * @param {boolean} hasEmail
 */
function showFields(question, hasName, hasEmail) {
  setText(byId("reach-words", HTMLElement), question);
  byId("reach-name", HTMLElement).hidden = !hasName;
  byId("reach-email", HTMLElement).hidden = !hasEmail;
}

export class ContactForm {
  #form = byId("reach", HTMLFormElement); // the form's ids and text keys have the prefix "reach"
  #name = byId("reach-name", HTMLInputElement);
  #email = byId("reach-email", HTMLInputElement);
  #errorLabel = byId("reach-problem", HTMLElement);
  #confirmation = byId("reach-saved", HTMLElement);
  #save;
  #onChanged;
  #onDeclined;
  #getCurrentName;
  #canRename;
  #hasName; // whether the customer or the site has already given a name
  #isRequired = site.contact.ask === "required";
  #isAway = false;
  #isOpenedByUser = false;
  #isForNameOnly = false; // whether the user opened it to add a name
  #savedEmail = "";
  #isUnsubscribed = false; // the saved address gets no e-mails

  /**
   * @param {object} options
   * @param {string} options.name the name already chosen, or ""
   * @param {() => string} options.currentName returns the name that agents see
   * @param {boolean} options.canRename whether the customer can change that name
   * @param {(changed: {name?: string, email?: string}) => Promise<Contact | undefined>} options.save
   * @param {() => void} options.onChanged called after the form has opened or closed
   * @param {() => void} options.onDeclined called if the customer gives no address although no
   *   agent is available
   */
  constructor({ name, currentName, canRename, save, onChanged, onDeclined }) {
    this.#onChanged = onChanged;
    this.#onDeclined = onDeclined;
    this.#save = save;
    this.#getCurrentName = currentName;
    this.#canRename = canRename;
    this.#name.value = name;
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

  get isOpen() {
    return !this.#form.hidden;
  }

  /** Whether the customer still has a generated name, and can change it. */
  get lacksName() {
    return this.#canRename && GENERATED_NAME.test(this.#getCurrentName());
  }

  /** @param {boolean} isAway whether no agent is available */
  setAway(isAway) {
    this.#isAway = isAway;
    this.#render();
  }

  /** Show the form after a customer message, unless the customer has already responded to it. */
  onCustomerMessage() {
    setText(this.#confirmation, "");
    if (this.#isDone) return;
    browserStorage.set(STATE_KEY, OPEN);
    this.#render();
    if (this.#isRequired) this.#expand();
  }

  /** @param {Contact} contact the address on record */
  setEmail({ email, unsubscribed = false }) {
    this.#isUnsubscribed = unsubscribed;
    if (["", this.#savedEmail].includes(this.#email.value)) this.#email.value = email;
    this.#savedEmail = email;
    if (email && this.#isRequired) browserStorage.set(STATE_KEY, COMPLETED);
    else if (email && this.#hasName) browserStorage.set(STATE_KEY, ASKED_EMAIL);
    this.#render();
  }

  /** Show the form even if the customer has already responded to it. */
  open(isForNameOnly = false) {
    this.#isOpenedByUser = true;
    this.#isForNameOnly = isForNameOnly;
    if (isForNameOnly) this.#email.value = this.#savedEmail;
    if (!this.lacksName) this.#name.value ||= this.#getCurrentName();
    this.#render();
    this.#expand();
    this.#onChanged();
  }

  get #isDone() {
    const state = browserStorage.get(STATE_KEY);
    if (!hasSiteForm() || state === COMPLETED) return true;
    if (this.#isRequired) return false;
    if (this.#savedEmail && !this.#canRename) return true;
    if (this.#isAway && !this.#savedEmail && asksForEmail()) return state === ASKED_EMAIL;
    return state === ASKED_NAME || state === ASKED_EMAIL || !this.#canRename;
  }

  #render() {
    const isDue = site.contact.when === "before" || browserStorage.get(STATE_KEY) === OPEN;
    const shouldAsk = layOutContactForm(this.#isAway, this.#canRename) && isDue && !this.#isDone;
    if (this.#form.classList.toggle("required", shouldAsk && this.#isRequired)) {
      this.#form.classList.add(EXPANDED_CLASS);
    } else if (this.#isOpenedByUser) {
      const question = t(this.#isForNameOnly ? "contact.name_only" : "contact.label");
      showFields(question, this.#canRename, !this.#isForNameOnly);
    }
    this.#form.hidden = !(this.#isOpenedByUser || shouldAsk);
    this.#name.required = !this.#name.hidden && (this.#isRequired || !!this.#email.hidden);
    this.#email.required = !this.#email.hidden && (this.#isRequired || this.#isOnlyEmailAsked);
  }

  get #isOnlyEmailAsked() {
    return this.#name.hidden && !this.#isOpenedByUser;
  }

  #expand() {
    this.#form.classList.add(EXPANDED_CLASS);
    (this.#name.hidden ? this.#email : this.#name).focus();
  }

  #close() {
    this.#form.classList.remove(EXPANDED_CLASS);
    if (!this.#isRequired) browserStorage.set(STATE_KEY, this.#isAway ? ASKED_EMAIL : ASKED_NAME);
    else if (this.#savedEmail) browserStorage.set(STATE_KEY, COMPLETED);
    if (this.#isAway && !this.#isOpenedByUser && !this.#savedEmail && asksForEmail()) this.#onDeclined();
    this.#isOpenedByUser = false;
    this.#render();
    this.#onChanged();
    if (!hasTouchKeyboard()) byId("text", HTMLTextAreaElement).focus();
  }

  async #submit() {
    if (isSaving(this.#form)) return;
    this.#moveMisplacedAddress();
    const [name, email] = [this.#name, this.#email].map(({ value }) => value.trim());
    this.#name.value = name; // so that a name consisting only of spaces fails validation
    if (!this.#form.reportValidity()) return;
    const isRenamed = name !== "" && !this.#name.hidden && name !== this.#getCurrentName();
    this.#errorLabel.textContent = "";
    const changes = {
      name: isRenamed ? name.normalize("NFC") : undefined,
      email: email === this.#savedEmail ? undefined : email,
    };
    try {
      const contact = await whileSaving(this.#form, () => this.#save(changes));
      if (contact) this.#isUnsubscribed = contact.unsubscribed ?? false;
    } catch (error) {
      this.#errorLabel.textContent = describeError(error);
      this.#errorLabel.scrollIntoView({ block: "nearest" });
      return;
    }
    this.#confirm(isRenamed, email);
    this.#savedEmail = email;
    this.#close();
  }

  /** Take an address in the name field as the address, if the customer has given no other. */
  #moveMisplacedAddress() {
    if (this.#email.hidden || this.#email.value || !ADDRESS.test(this.#name.value)) return;
    [this.#email.value, this.#name.value] = [this.#name.value.trim(), ""];
  }

  /**
   * @param {boolean} isRenamed
   * @param {string} email the address that is stored now
   */
  #confirm(isRenamed, email) {
    const sentences = isRenamed ? [t("contact.saved_name", { name: this.#getCurrentName() })] : [];
    const getsMail = sendsMail && !this.#isUnsubscribed;
    const saved = t(getsMail ? "contact.saved_email" : "contact.saved", { email });
    if (email && !this.#email.hidden) sentences.push(saved);
    else if (!email && this.#savedEmail) sentences.push(t("contact.removed"));
    if (sendsMail && this.#isUnsubscribed && !this.#email.hidden) sentences.push(t("address.use_another"));
    setText(this.#confirmation, sentences.join(" "));
  }
}
