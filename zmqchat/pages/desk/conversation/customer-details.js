/**
 * Loads and edits the details of the selected customer.
 *
 * @typedef {import("../../net/api.js").Api} Api
 * @typedef {import("../../client/protocol.js").Details} Details
 * @typedef {import("../../client/protocol.js").Message} Message
 *
 * @typedef {object} Address
 * @property {string} address
 * @property {"customer" | "agent" | "site" | "page" | "channel"} source
 * @property {boolean} verified
 */

import { describeError } from "../../net/failures.js";
import { CoalescedLoad } from "../../client/coalesced-load.js";
import { nullIfNotFound, rethrowUnexpected } from "../../client/rest.js";
import { showError } from "../../ui/toasts.js";
import { getCustomerChannel } from "./channels.js";
import { findEmail } from "./customer-email-finder.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";

export class CustomerDetails {
  /** Opens the field of the address; the customer panel sets it. */
  editEmail = () => {};
  /** @type {(Details & {addresses?: Address[], siteName?: string, contact?: string, via?: string}) | null} null until loaded */
  current = null;
  #api;
  #onChanged;
  #getMessages;
  #name = "";
  #loader = new CoalescedLoad(() => this.#load());

  /**
   * @param {Api} api
   * @param {() => void} onChanged called when data has loaded
   * @param {() => Message[]} getMessages returns the loaded messages of the open conversation
   */
  constructor(api, onChanged, getMessages) {
    this.#api = api;
    this.#onChanged = onChanged;
    this.#getMessages = getMessages;
    conversationOpened.subscribe((name) => this.open(name));
    conversationClosed.subscribe(() => this.close());
  }

  /** The address of an e-mail conversation; "" if its mail came through another sender. */
  get ownContact() {
    return this.current?.via ? "" : (this.current?.contact ?? "");
  }

  get isLoaded() {
    return this.current !== null;
  }

  /** The language that the customer uses, "" if unknown. */
  get language() {
    return this.current?.visit?.chatLanguage ?? this.current?.visit?.language ?? "";
  }

  /** @returns {Address[]} e-mails go to the first */
  get addresses() {
    return this.current?.addresses ?? [];
  }

  /** Where e-mails go, "" if there is no address. */
  get email() {
    return this.addresses[0]?.address ?? "";
  }

  /** An e-mail conversation belongs to its address. */
  get isEmailFixed() {
    return getCustomerChannel(this.#name) === "email";
  }

  /** The last address that the customer wrote in a message; "" if there is none, or it is known. */
  get offeredEmail() {
    if (!this.isLoaded || this.isEmailFixed) return "";
    const found = findEmail(this.#getMessages(), this.#name);
    const isKnown = this.addresses.some(({ address }) => address.toLowerCase() === found.toLowerCase());
    // An agent has already chosen another one, perhaps to correct this one.
    return isKnown || this.addresses[0]?.source === "agent" ? "" : found;
  }

  async useOfferedEmail() {
    const email = this.offeredEmail;
    try {
      if (email) await this.save({ email });
    } catch (error) {
      rethrowUnexpected(error);
      showError(describeError(error));
    }
  }

  /** @param {{displayName?: string, email?: string}} changes */
  async save(changes) {
    const name = this.#name;
    await this.#api.updateCustomer(name, { edit: true, ...changes });
    await this.onProfileChanged(name);
  }

  /** @param {string} name the open conversation's name */
  open(name) {
    [this.#name, this.current] = [name, null];
    return this.#loader.request();
  }

  close() {
    [this.#name, this.current] = ["", null];
  }

  /** @param {string} name the customer whose profile changed */
  async onProfileChanged(name) {
    if (name === this.#name) await this.#loader.request();
  }

  async #load() {
    const name = this.#name;
    if (name === "") return;
    const details = await nullIfNotFound(this.#api.getCustomer(name));
    if (name !== this.#name) return;
    this.current = details;
    this.#onChanged();
  }
}
