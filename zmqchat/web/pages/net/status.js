/**
 * Displays the connection status and errors.
 *
 * @typedef {import("./connection.js").State} State
 * @typedef {import("./protocol.js").Ending} Ending
 * @typedef {import("../i18n.js").Key} Key
 */

import { setText } from "../ui/dom.js";
import { closeWords } from "./failures.js";
import { ENDINGS } from "./protocol.js";
import { say, watchLanguage } from "../i18n.js";

/** @type {{[Name in State["name"]]: (state: any) => string}} */
const WORDS = {
  connecting: () => say("status.connecting"),
  online: () => say("status.online"),
  waiting: ({ delayMs }) => say("status.waiting", { count: Math.ceil(delayMs / 1000) }),
  closed: ({ cause, text }) => say("status.closed", { reason: closeWords(cause, text) }),
};

/** @type {Readonly<Record<Ending, Key | null>>} labels of the reconnect button */
const AGAIN_WORDS = Object.freeze({
  "": "status.again",
  elsewhere: "status.use_here",
  "signed-out": "status.again",
  unknown: "status.again",
  banned: null,
});

/** @type {Readonly<Partial<Record<Ending, Key>>>} overrides for pages with sign-in */
const SIGN_IN_WORDS = Object.freeze({
  "signed-out": "status.sign_in",
  unknown: "status.sign_in",
  banned: "status.sign_in",
});

export class StatusLine {
  #line;
  #again;
  #problem;
  #againWords;
  /** @type {State} */
  #state = { name: "connecting" };

  /**
   * @param {object} parts
   * @param {HTMLElement} parts.line shows the connection status
   * @param {HTMLButtonElement} parts.again reconnects after a permanent disconnect
   * @param {HTMLElement} parts.problem shows errors
   * @param {() => void} parts.onAgain
   * @param {() => void} [parts.onSignIn] only on pages with sign-in
   */
  constructor({ line, again, problem, onAgain, onSignIn }) {
    this.#line = line;
    this.#again = again;
    this.#problem = problem;
    this.#againWords = { ...AGAIN_WORDS, ...(onSignIn ? SIGN_IN_WORDS : {}) };
    again.addEventListener("click", () => {
      if (onSignIn && (this.#ending ?? "") in SIGN_IN_WORDS) onSignIn();
      else onAgain();
    });
    watchLanguage(() => this.#say());
  }

  /** @param {State} state */
  show(state) {
    this.#state = state;
    this.#line.dataset.state = state.name;
    this.#line.dataset.node = state.name === "online" ? state.node : "";
    this.#say();
    if (state.name === "online") this.complain("");
  }

  /** @param {string} text "" clears the error */
  complain(text) {
    setText(this.#problem, text);
  }

  /** The connection status as text. */
  get words() {
    return WORDS[this.#state.name](this.#state);
  }

  /** @returns {Ending | null} null unless the connection is closed permanently */
  get #ending() {
    return this.#state.name === "closed" ? (ENDINGS[this.#state.cause] ?? "") : null;
  }

  #say() {
    const again = this.#ending === null ? null : this.#againWords[this.#ending];
    this.#again.hidden = again === null;
    setText(this.#again, again === null ? "" : say(again));
    setText(this.#line, this.words);
    this.#line.title = this.#state.name === "online" ? say("status.node", this.#state) : "";
  }
}
