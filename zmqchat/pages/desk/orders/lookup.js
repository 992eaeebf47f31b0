/**
 * Loads the orders of the open conversation: once, and again if the customer's addresses change.
 *
 * @typedef {object} Order
 * @property {string} title
 * @property {string | null} url
 * @property {{label: string, value: string, url: string | null}[]} fields
 *
 * @typedef {object} Orders
 * @property {"loading" | "off" | "unknown" | "unproved" | "ok" | "failed" | "busy" | "held"} state
 * @property {Order[]} [items]
 * @property {number} [omitted]
 * @property {string} [email] the address that the shop received
 * @property {"verified" | "recipient" | "none" | null} [emailProof]
 * @property {string} [unprovedEmail]
 * @property {string} [cause]
 */

import { api } from "../../chat/session.js";
import { conversationPath } from "../../client/chat-api.js";
import { describeError } from "../../net/failures.js";
import { nullIfNotFound } from "../../client/rest.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";

const DELAY_MS = 400; // moving through the list sends no requests
const TIMEOUT_MS = 15_000; // longer than the node waits for the shop

export class OrderLookup {
  /** @type {Orders} */
  current = { state: "off" };
  #onChanged;
  #controller = new AbortController();
  #name = "";
  #addresses = "";
  #askedEmail = "";

  /** @param {() => void} onChanged */
  constructor(onChanged) {
    this.#onChanged = onChanged;
    conversationOpened.subscribe(() => this.follow("", []));
    conversationClosed.subscribe(() => this.follow("", []));
  }

  /**
   * @param {string} name the conversation; "" to show nothing
   * @param {import("../conversation/customer-details.js").Address[]} addresses
   */
  follow(name, addresses) {
    const key = JSON.stringify(addresses);
    if (name === this.#name && key === this.#addresses) return;
    [this.#name, this.#addresses, this.#askedEmail] = [name, key, ""];
    const signal = this.#restart();
    if (name) setTimeout(() => signal.aborted || this.#load(signal), DELAY_MS);
  }

  /** @param {string} email an unproved address; by default, the last request is repeated */
  ask(email = this.#askedEmail) {
    this.#askedEmail = email;
    this.#load(this.#restart());
  }

  #restart() {
    this.#controller.abort();
    this.#controller = new AbortController();
    this.current = { state: this.#name ? "loading" : "off" };
    this.#onChanged();
    return this.#controller.signal;
  }

  /** @param {AbortSignal} signal */
  async #load(signal) {
    const path = `${conversationPath(this.#name)}/orders`;
    const body = this.#askedEmail ? { email: this.#askedEmail } : undefined;
    const request = api.request({ path, body, signal, timeoutMs: TIMEOUT_MS });
    try {
      const response = await nullIfNotFound(request);
      if (!signal.aborted) this.current = response?.data ?? { state: "off" };
    } catch (error) {
      if (!signal.aborted) this.current = { state: "failed", cause: describeError(error) };
    }
    this.#onChanged();
  }
}
