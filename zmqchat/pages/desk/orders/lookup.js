/**
 * Loads the orders of the open conversation: once, and again after a reconnect or a new address.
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
import { OutcomeUnknown } from "../../net/changes.js";
import { describeError } from "../../net/failures.js";
import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";

const DELAY_MS = 400; // moving through the list sends no requests
const TIMEOUT_MS = 15_000; // longer than the node waits for the shop

export class OrderLookup {
  /** @type {Resource<Orders, () => Promise<Orders>>} its key is the lookup to run */
  #orders;
  #onChanged;
  #controller = new AbortController(); // a slow shop must not use up the browser's connections
  #name = "";
  #addresses = "";
  #askedEmail = "";

  /** @param {() => void} onChanged */
  constructor(onChanged) {
    this.#onChanged = onChanged;
    this.#orders = new Resource((lookUp) => lookUp(), onChanged, { hasEvents: false });
    conversationOpened.subscribe(() => this.follow("", []));
    conversationClosed.subscribe(() => this.follow("", []));
  }

  /** @returns {Orders} */
  get current() {
    const { data, error } = this.#orders;
    if (data) return data;
    return error ? describeFailure(error) : { state: this.#name ? "loading" : "off" };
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
    if (name) setTimeout(() => signal.aborted || this.ask(), DELAY_MS);
  }

  /** @param {string} email an unproved address; by default, the last request is repeated */
  ask(email = this.#askedEmail) {
    this.#askedEmail = email;
    const name = this.#name;
    const signal = this.#restart();
    // Only the agent looks up an unproved address, so a refresh reuses the result.
    const asked = email ? lookUpUnproved(name, email, signal).catch(describeFailure) : null;
    this.#orders.open(() => asked ?? loadOrders(name, signal));
  }

  #restart() {
    this.#orders.close();
    this.#controller.abort();
    this.#controller = new AbortController();
    this.#onChanged();
    return this.#controller.signal;
  }
}

/**
 * @param {string} user
 * @param {AbortSignal} signal
 */
function loadOrders(user, signal) {
  return readOrders(
    api.get("/api/conversations/{user}/orders", {
      params: { user },
      signal,
      timeoutMs: TIMEOUT_MS,
    }),
  );
}

/**
 * @param {string} user
 * @param {string} email
 * @param {AbortSignal} signal
 */
function lookUpUnproved(user, email, signal) {
  const request = api.changes.send("/api/conversations/{user}/orders", {
    params: { user },
    body: { email },
    signal,
    repeat: "never",
    isBackground: true, // the panel shows the progress
    timeoutMs: TIMEOUT_MS,
  });
  return readOrders(request);
}

/** @param {Promise<{data: ApiSchemas["CustomerOrders"]}>} request */
async function readOrders(request) {
  return /** @type {Orders} */ ((await nullIfNotFound(request))?.data ?? { state: "off" });
}

/**
 * @param {unknown} error
 * @returns {Orders}
 */
function describeFailure(error) {
  return { state: "failed", cause: error instanceof OutcomeUnknown ? "" : describeError(error) };
}
