/**
 * Displays the connection status and errors.
 *
 * @typedef {import("../client/connection.js").State} State
 * @typedef {import("../client/protocol.js").CloseKind} CloseKind
 * @typedef {import("../ui/i18n.js").Key} Key
 */

import { announce } from "../ui/announcer.js";
import { setText } from "../ui/dom.js";
import { describeClose } from "./failures.js";
import { CLOSE_KINDS } from "../client/protocol.js";
import { t, watchLanguage } from "../ui/i18n.js";

/** @type {{[Name in State["name"]]: (state: any) => string}} */
const STATUS_TEXTS = {
  connecting: () => t("status.connecting"),
  online: () => t("status.online"),
  waiting: ({ delayMs }) => t("status.waiting", { count: Math.ceil(delayMs / 1000) }),
  closed: ({ cause, text }) => t("status.closed", { reason: describeClose(cause, text) }),
};

/** @type {Readonly<Record<CloseKind, Key | null>>} the reconnect button's label; null hides it */
const RECONNECT_LABELS = Object.freeze({
  other: "status.reconnect",
  replaced: "status.use_here",
  "signed-out": "status.reconnect",
  unknown: "status.reconnect",
  banned: null,
});

/** @type {Readonly<Partial<Record<CloseKind, Key>>>} overrides for pages with sign-in */
const SIGN_IN_LABELS = Object.freeze({
  "signed-out": "status.sign_in",
  unknown: "status.sign_in",
  banned: "status.sign_in",
});

export class StatusLine {
  #line;
  #reconnectButton;
  #errorLabel;
  #labels;
  #showsNode;
  /** @type {State} */
  #state = { name: "connecting" };
  #isDelayed = false;

  /**
   * @param {object} options
   * @param {HTMLElement} options.line the element that shows the connection status
   * @param {HTMLButtonElement} options.reconnect the button shown after a permanent disconnect
   * @param {HTMLElement} options.errorLabel the element that shows errors
   * @param {boolean} options.showsNode whether a tooltip names the connected node
   * @param {() => void} options.onReconnect
   * @param {() => void} [options.onSignIn] only on pages with sign-in
   */
  constructor({ line, reconnect, errorLabel, showsNode, onReconnect, onSignIn }) {
    this.#line = line;
    this.#reconnectButton = reconnect;
    this.#errorLabel = errorLabel;
    this.#showsNode = showsNode;
    this.#labels = { ...RECONNECT_LABELS, ...(onSignIn ? SIGN_IN_LABELS : {}) };
    reconnect.addEventListener("click", () => {
      if (onSignIn && (this.#closeKind ?? "other") in SIGN_IN_LABELS) onSignIn();
      else onReconnect();
    });
    watchLanguage(() => this.#render());
  }

  /** @param {State} state */
  show(state) {
    this.#state = state;
    this.#isDelayed = false;
    this.#line.dataset.state = state.name;
    this.#line.dataset.node = state.name === "online" ? state.node : "";
    this.#render();
    if (state.name === "online") this.showError("");
  }

  /** @param {boolean} isDelayed whether the connected node cannot store messages */
  showDelayed(isDelayed) {
    const hasChanged = isDelayed !== this.#isDelayed;
    this.#isDelayed = isDelayed;
    this.#line.dataset.state = isDelayed ? "delayed" : this.#state.name;
    this.#render();
    if (hasChanged) announce(this.text);
  }

  /** @param {string} text "" clears the error */
  showError(text) {
    setText(this.#errorLabel, text);
  }

  /** The connection status as text. */
  get text() {
    return this.#isDelayed ? t("status.delayed") : STATUS_TEXTS[this.#state.name](this.#state);
  }

  /** @returns {CloseKind | null} null unless the connection is closed permanently */
  get #closeKind() {
    return this.#state.name === "closed" ? (CLOSE_KINDS[this.#state.cause] ?? "other") : null;
  }

  #render() {
    const label = this.#closeKind === null ? null : this.#labels[this.#closeKind];
    this.#reconnectButton.hidden = label === null;
    setText(this.#reconnectButton, label === null ? "" : t(label));
    setText(this.#line, this.text);
    if (!this.#showsNode) return;
    this.#line.title = this.#state.name === "online" ? t("status.node", this.#state) : "";
  }
}
