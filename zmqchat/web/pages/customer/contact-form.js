/**
 * Asks for the customer's name after their first message, and for an e-mail address if no agent is
 * available. Both are optional and can be changed later in the settings.
 */

import { byId, setText } from "../ui/dom.js";
import { failureWords } from "../net/failures.js";
import { ofBrowser } from "../ui/storage.js";
import { say, watchLanguage } from "../i18n.js";

const ASKED = "zmqchat-asked"; // storage key; holds "" or one of the next three values
const OPEN = "open"; // the form is showing
const NAME = "name"; // submitted or dismissed
const EMAIL = "email"; // submitted or dismissed while no agent was available
const OPENED = "opened"; // CSS class; without it, small screens show a single line
const TOUCH = "(pointer: coarse)"; // an on-screen keyboard would cover the conversation

/** Reset the form's state for the next user of this browser. */
export function forgetAsked() {
  ofBrowser.remember(ASKED, "");
}

export class Reach {
  #form = byId("reach", HTMLFormElement);
  #name = byId("reach-name", HTMLInputElement);
  #email = byId("reach-email", HTMLInputElement);
  #problem = byId("reach-problem", HTMLElement);
  #save;
  #called;
  #canName;
  #hasName; // whether the customer or the site has already given a name
  #isAway = false;
  #isForced = false; // opened from the settings
  #knownEmail = "";

  /**
   * @param {object} parts
   * @param {string} parts.name the name already chosen, or ""
   * @param {() => string} parts.called returns the name that agents see
   * @param {boolean} parts.canName whether that can be changed
   * @param {(changed: {name?: string, email?: string}) => Promise<void>} parts.save
   */
  constructor({ name, called, canName, save }) {
    this.#save = save;
    this.#called = called;
    this.#canName = canName;
    this.#name.value = name;
    this.#name.hidden = !canName;
    this.#hasName = name !== "";
    // In a frame, the browser may drop the identity within days, leaving only e-mail as a contact.
    const isEnough = this.#hasName && !ofBrowser.isElsewhere;
    if (isEnough && !ofBrowser.recall(ASKED)) ofBrowser.remember(ASKED, NAME);
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#submit();
    });
    byId("reach-skip", HTMLButtonElement).addEventListener("click", () => this.#close());
    byId("reach-more", HTMLButtonElement).addEventListener("click", () => this.#ask());
    watchLanguage(() => this.#show());
    this.#show();
  }

  /** @param {boolean} isAway whether no agent is available */
  told(isAway) {
    this.#isAway = isAway;
    this.#show();
  }

  /** Show the form after a customer message, if it is still unanswered. */
  written() {
    if (this.#isAnswered || !(this.#isAway || this.#canName)) return;
    ofBrowser.remember(ASKED, OPEN);
    this.#show();
  }

  /** @param {string} email the address on record */
  know(email) {
    if (!this.#email.value) this.#email.value = email;
    this.#knownEmail = email;
    if (email && this.#hasName) ofBrowser.remember(ASKED, EMAIL);
    this.#show();
  }

  /** Show the form even if it was already answered. */
  open() {
    this.#isForced = true;
    this.#name.value ||= this.#called();
    this.#show();
    this.#ask();
  }

  get #isAnswered() {
    const asked = ofBrowser.recall(ASKED);
    if (this.#isAway && !this.#knownEmail) return asked === EMAIL;
    return asked === NAME || asked === EMAIL || !this.#canName;
  }

  #show() {
    const isAsked = ofBrowser.recall(ASKED) === OPEN && !this.#isAnswered;
    this.#form.hidden = !(this.#isForced || isAsked);
    setText(byId("reach-words", HTMLElement), say(this.#isAway ? "reach.away" : "reach.here"));
  }

  #ask() {
    this.#form.classList.add(OPENED);
    (this.#canName ? this.#name : this.#email).focus();
  }

  #close() {
    this.#form.classList.remove(OPENED);
    ofBrowser.remember(ASKED, this.#isAway ? EMAIL : NAME);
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
        name: name && name !== this.#called() ? name.normalize("NFC") : undefined,
        email: email === this.#knownEmail ? undefined : email,
      });
    } catch (error) {
      this.#problem.textContent = failureWords(error);
      this.#problem.scrollIntoView({ block: "nearest" });
      return;
    } finally {
      this.#form.toggleAttribute("aria-busy", false);
    }
    this.#knownEmail = email;
    this.#close();
  }
}
