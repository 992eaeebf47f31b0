/**
 * The agent's away status, set manually or after an idle timeout. Input on any of the agent's pages
 * ends an idle absence.
 *
 * @typedef {import("../net/api.js").Api} Api
 */

import { byId, setText } from "../ui/dom.js";
import { Refused, Unreachable } from "../net/rest.js";
import { setAway } from "../ui/visibility.js";
import { showToast } from "../ui/toasts.js";
import { say, watchLanguage } from "../i18n.js";

const IDLE_MS = 10 * 60_000;
const ACTS = Object.freeze(["keydown", "pointerdown", "wheel"]);

export class Away {
  #api;
  #own;
  #button = byId("away", HTMLButtonElement);
  #isAway = false;
  #byHand = false;
  #wasHere = false; // according to the last team event
  #timer = 0;

  /**
   * @param {Api} api
   * @param {string} own the signed-in agent's account
   */
  constructor(api, own) {
    this.#api = api;
    this.#own = own;
    this.#button.hidden = false;
    this.#button.addEventListener("click", () => this.#switch());
    for (const act of ACTS) {
      addEventListener(act, ({ target }) => this.#onAct(target), { passive: true });
    }
    watchLanguage(() => this.#show());
    this.#show();
  }

  connected() {
    if (!this.#isAway) this.#arm();
    this.#set(this.#isAway, this.#byHand);
  }

  /** Stop the idle timer: the agent may be working on another page. */
  disconnected() {
    this.#wasHere = false;
    clearTimeout(this.#timer);
  }

  /**
   * Adopt a status set on another of the agent's pages; the next input here ends the absence.
   * @param {string[]} here accounts of the available agents
   */
  told(here) {
    const isHere = here.includes(this.#own);
    if (isHere !== this.#wasHere && isHere === this.#isAway) {
      this.#isAway = !isHere;
      this.#byHand = false;
      this.#show();
    }
    this.#wasHere = isHere;
  }

  /** @param {EventTarget | null} target */
  #onAct(target) {
    if (target instanceof Node && this.#button.contains(target)) return; // handled on click
    this.#arm();
    if (this.#isAway && !this.#byHand) this.#set(false, false);
  }

  async #switch() {
    const isAway = !this.#isAway;
    if (await this.#set(isAway, isAway)) showToast(say(isAway ? "away.left" : "away.back"), "good");
  }

  #arm() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      if (!this.#isAway) this.#set(true, false);
    }, IDLE_MS);
  }

  /**
   * @param {boolean} isAway
   * @param {boolean} byHand
   * @returns {Promise<boolean>} whether a node accepted the change
   */
  async #set(isAway, byHand) {
    this.#isAway = isAway;
    this.#byHand = byHand;
    this.#show();
    try {
      await this.#api.setAway(isAway);
      return true;
    } catch (error) {
      if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
      return false;
    }
  }

  #show() {
    setAway(this.#isAway);
    this.#button.setAttribute("aria-pressed", String(this.#isAway));
    setText(this.#button, say(this.#isAway ? "away.is" : "away.is_not"));
    this.#button.title = say("away.hint");
  }
}
