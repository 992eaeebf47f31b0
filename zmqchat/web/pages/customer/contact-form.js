/**
 * Asks for the customer's name after their first message, and for an e-mail address if no agent is
 * available. Both are optional and can be changed later in the settings.
 */

import { byId, setText } from "../ui/dom.js";
import { describeError } from "../net/failures.js";
import { browserStorage } from "../ui/storage.js";
import { t, watchLanguage } from "../i18n.js";

const STATE_KEY = "zmqchat-asked"; // storage key; holds "" or one of the next three values
const OPEN = "open"; // the form is showing
const ASKED_NAME = "name"; // submitted or dismissed
const ASKED_EMAIL = "email"; // submitted or dismissed while no agent was available
const EXPANDED = "opened"; // CSS class; without it, small screens show a single line
const TOUCH = "(pointer: coarse)"; // an on-screen keyboard would cover the conversation

/** Reset the form's state for the next user of this browser. */
export function resetContactForm() {
  browserStorage.set(STATE_KEY, "");
}

export class ContactForm {
  #form = byId("reach", HTMLFormElement);
  #name = byId("reach-name", HTMLInputElement);
  #email = byId("reach-email", HTMLInputElement);
  #problem = byId("reach-problem", HTMLElement);
  #save;
  #currentName;
  #canRename;
  #hasName; // whether the customer or the site has already given a name
  #isAway = false;
  #isForced = false; // opened from the settings
  #knownEmail = "";

  /**
   * @param {object} options
   * @param {string} options.name the name already chosen, or ""
   * @param {() => string} options.currentName returns the name that agents see
   * @param {boolean} options.canRename whether that can be changed
   * @param {(changed: {name?: string, email?: string}) => Promise<void>} options.save
   */
  constructor({ name, currentName, canRename, save }) {
    this.#save = save;
    this.#currentName = currentName;
    this.#canRename = canRename;
    this.#name.value = name;
    this.#name.hidden = !canRename;
    this.#hasName = name !== "";
    // In a frame, the browser may drop the identity within days, leaving only e-mail as a contact.
    const isEnough = this.#hasName && !browserStorage.isDelegated;
    if (isEnough && !browserStorage.get(STATE_KEY)) browserStorage.set(STATE_KEY, ASKED_NAME);
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#submit();
    });
    byId("reach-skip", HTMLButtonElement).addEventListener("click", () => this.#close());
    byId("reach-more", HTMLButtonElement).addEventListener("click", () => this.#expand());
    watchLanguage(() => this.#show());
    this.#show();
  }

  /** @param {boolean} isAway whether no agent is available */
  setAway(isAway) {
    this.#isAway = isAway;
    this.#show();
  }

  /** Show the form after a customer message, if it is still unanswered. */
  onCustomerMessage() {
    if (this.#isAnswered || !(this.#isAway || this.#canRename)) return;
    browserStorage.set(STATE_KEY, OPEN);
    this.#show();
  }

  /** @param {string} email the address on record */
  setEmail(email) {
    if (!this.#email.value) this.#email.value = email;
    this.#knownEmail = email;
    if (email && this.#hasName) browserStorage.set(STATE_KEY, ASKED_EMAIL);
    this.#show();
  }

  /** Show the form even if it was already answered. */
  open() {
    this.#isForced = true;
    this.#name.value ||= this.#currentName();
    this.#show();
    this.#expand();
  }

  get #isAnswered() {
    const asked = browserStorage.get(STATE_KEY);
    if (this.#isAway && !this.#knownEmail) return asked === ASKED_EMAIL;
    return asked === ASKED_NAME || asked === ASKED_EMAIL || !this.#canRename;
  }

  #show() {
    const isAsked = browserStorage.get(STATE_KEY) === OPEN && !this.#isAnswered;
    this.#form.hidden = !(this.#isForced || isAsked);
    setText(byId("reach-words", HTMLElement), t(this.#isAway ? "reach.away" : "reach.here"));
  }

  #expand() {
    this.#form.classList.add(EXPANDED);
    (this.#canRename ? this.#name : this.#email).focus();
  }

  #close() {
    this.#form.classList.remove(EXPANDED);
    browserStorage.set(STATE_KEY, this.#isAway ? ASKED_EMAIL : ASKED_NAME);
    this.#isForced = false;
    this.#show();
    if (!matchMedia(TOUCH).matches) byId("text", HTMLTextAreaElement).focus();
  }

  async #submit() {
    const [name, email] = [this.#name, this.#email].map(({ value }) => value.trim());
    this.#problem.textContent = "";
    this.#form.toggleAttribute("aria-busy", true);
    try {
      await this.#save({
        name: name && name !== this.#currentName() ? name.normalize("NFC") : undefined,
        email: email === this.#knownEmail ? undefined : email,
      });
    } catch (error) {
      this.#problem.textContent = describeError(error);
      this.#problem.scrollIntoView({ block: "nearest" });
      return;
    } finally {
      this.#form.toggleAttribute("aria-busy", false);
    }
    this.#knownEmail = email;
    this.#close();
  }
}
