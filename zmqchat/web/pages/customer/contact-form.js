/**
 * Asks a customer who has written for a name, and, while nobody is at the desk, for an e-mail address.
 * Both may be left out, and changed later from the settings.
 */

import { byId, setText } from "../ui/dom.js";
import { failureWords } from "../net/failures.js";
import { ofBrowser } from "../ui/storage.js";
import { say, watchLanguage } from "../i18n.js";

const ASKED = "zmqchat-asked"; // how far: "" or one of these
const OPEN = "open"; // the question stands there
const NAME = "name"; // it was answered, or closed
const EMAIL = "email"; // also while nobody was at the desk
const OPENED = "opened"; // where there is little room, it is one line until then
const TOUCH = "(pointer: coarse)"; // a keyboard on the screen would cover what is read

/** Whoever comes next in this browser is asked anew. */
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
  #hasName; // whether the customer, or the site, has said it before
  #isAway = false;
  #isForced = false; // by the settings
  #knownEmail = "";

  /**
   * @param {object} parts
   * @param {string} parts.name that the customer has chosen already, "" for none
   * @param {() => string} parts.called how agents see the customer now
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
    // In a frame a browser may forget the visitor within days: only an e-mail reaches them then.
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

  /** @param {boolean} isAway whether nobody is at the desk */
  told(isAway) {
    this.#isAway = isAway;
    this.#show();
  }

  /** The customer has written something. */
  written() {
    if (this.#isAnswered || !(this.#isAway || this.#canName)) return;
    ofBrowser.remember(ASKED, OPEN);
    this.#show();
  }

  /** @param {string} email that the desk has */
  know(email) {
    if (!this.#email.value) this.#email.value = email;
    this.#knownEmail = email;
    if (email && this.#hasName) ofBrowser.remember(ASKED, EMAIL);
    this.#show();
  }

  /** Show it, whatever was answered before. */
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
