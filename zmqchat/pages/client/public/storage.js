/**
 * Everything that the client stores: a guest's identity, each user's unsent messages, and the name
 * of the current user, by which other tabs notice a change. A site user's identity is never stored,
 * so only the site can let that user in again. An asynchronous storage holds only the guest.
 *
 * @typedef {Pick<import("../protocol.js").Identity, "user" | "token"> & {siteToken?: string}} Identity
 * @typedef {Identity & {renewAt: number}} Guest
 */

import { SafeStorage } from "../safe-storage.js";
import { UnsentStorage } from "../unsent-storage.js";
import { AsyncItem } from "./async-item.js";

export class ClientStorage {
  #prefix;
  #browser;
  #tab;
  #custom;
  /** @type {AsyncItem | null | undefined} undefined until the storage is first used */
  #asyncGuest;

  /**
   * @param {string} origin of the first node
   * @param {import("./input.js").Options} options
   */
  constructor(origin, { site = "", storage }) {
    const isDefault = storage === undefined;
    this.#prefix = `zmqchat-client/${origin}/${site}/`;
    this.#custom = storage;
    this.#browser = new SafeStorage(this.#getShared);
    this.#tab = new SafeStorage(() => (isDefault ? globalThis.sessionStorage : null));
  }

  /** Wait until `loadGuest` can be called. */
  async whenLoaded() {
    await this.#findAsyncGuest()?.loaded;
  }

  /** @returns {Guest | null} null if none is stored, or the record is damaged */
  loadGuest() {
    try {
      const { user, token, renewAt } = JSON.parse(this.#readGuest());
      // A token with other characters cannot even be sent, so no node would ever reject it.
      const isValid = user.startsWith("v-") && token.match(/^[\w.-]+$/);
      return isValid ? { user, token, renewAt } : null;
    } catch {
      return null;
    }
  }

  /** @param {Guest} guest */
  saveGuest(guest) {
    this.#writeGuest(JSON.stringify(guest));
  }

  /** @param {string} user */
  openUnsent(user) {
    const prefix = `${this.#prefix}unsent/${encodeURIComponent(user)}/`;
    return new UnsentStorage(prefix, { tab: this.#tab, browser: this.#browser });
  }

  /** @param {string} user */
  announceUser(user) {
    this.#browser.set(`${this.#prefix}user`, user);
  }

  /** Return the name that other tabs see, not one that only this tab's memory holds. */
  readAnnouncedUser() {
    return new SafeStorage(this.#getShared).get(`${this.#prefix}user`);
  }

  /**
   * @param {StorageEvent} change
   * @returns {string | null} "" after a sign-out; null if the change is about something else
   */
  findAnnouncedUser({ key, newValue }) {
    const isCleared = key === null;
    return isCleared || key === `${this.#prefix}user` ? (newValue ?? "") : null;
  }

  /**
   * @param {(change: StorageEvent) => void} onChange called for the changes of other tabs
   * @returns {() => void} stops watching
   */
  watch(onChange) {
    const listener = (/** @type {StorageEvent} */ change) => {
      if (change.storageArea === this.#getShared()) onChange(change);
    };
    globalThis.addEventListener?.("storage", listener);
    return () => globalThis.removeEventListener?.("storage", listener);
  }

  /** @param {string} user */
  removeUser(user) {
    this.openUnsent(user).clear();
    if (this.loadGuest()?.user === user) this.#writeGuest("");
    if (this.#browser.get(`${this.#prefix}user`) === user) this.announceUser("");
  }

  clear() {
    this.announceUser(""); // first, so that other tabs stop sending
    this.#writeGuest(""); // an app's storage may be unable to list its keys
    this.#browser.removeAll(this.#prefix);
    this.clearThisTab();
  }

  /** Remove the data that another tab cannot reach. */
  clearThisTab() {
    this.#tab.removeAll(this.#prefix);
    this.#browser = new SafeStorage(this.#getShared); // drops the values that did not fit
  }

  #getShared = () => {
    if (this.#custom === undefined) return globalThis.localStorage;
    return this.#findAsyncGuest() ? null : /** @type {Storage | null} */ (this.#custom);
  };

  #findAsyncGuest() {
    if (this.#asyncGuest === undefined) {
      this.#asyncGuest = AsyncItem.open(this.#custom, `${this.#prefix}async-guest`);
    }
    return this.#asyncGuest;
  }

  #readGuest() {
    return this.#findAsyncGuest()?.get() ?? this.#browser.get(`${this.#prefix}guest`);
  }

  /** @param {string} text "" deletes the guest */
  #writeGuest(text) {
    const item = this.#findAsyncGuest();
    if (item) item.set(text);
    else this.#browser.set(`${this.#prefix}guest`, text);
  }
}
