/**
 * Finds out who the client's user is: the site user that `getToken` names, or else a guest.
 *
 * @typedef {import("./storage.js").Identity} Identity
 * @typedef {import("./storage.js").Guest} Guest
 */

import { ChatApi, conversationPath } from "../chat-api.js";
import { Credentials } from "../credentials.js";
import { rethrowUnexpected, Unreachable } from "../rest.js";
import { TokenFailed } from "./errors.js";
import { isUnauthenticated } from "./renewing-api.js";

const TOKEN_TIMEOUT_MS = 15_000;
const RENEW_AFTER_MS = 24 * 3600 * 1000;
const RENEWAL_CHECK_MS = 3600 * 1000;
// If a guest is rejected sooner, the next one would be too, as when a proxy drops the token.
const MIN_GUEST_AGE_MS = 600_000;

export class Identities {
  #api;
  #storage;
  #options;
  /** @type {Promise<Identity> | null} shared, so that starting twice creates one guest */
  #newGuest = null;
  #guestCreatedAt = -Infinity;
  #signOutCount = 0; // a response from before a sign-out is not stored
  /** @type {any} a number in browsers, an object in Node.js */
  #renewalTimer;

  /**
   * @param {import("../nodes.js").NodeList} nodes
   * @param {import("./storage.js").ClientStorage} storage
   * @param {import("./input.js").Options} options
   */
  constructor(nodes, storage, options) {
    this.#api = new ChatApi(nodes, new Credentials(true));
    this.#storage = storage;
    this.#options = options;
  }

  /**
   * @param {string} [rejectedToken] an identity that a node no longer accepts
   * @returns {Promise<Identity>}
   */
  async get(rejectedToken) {
    const signOutCount = this.#signOutCount;
    const siteToken = await this.#askSite();
    await this.#storage.whenLoaded();
    this.#checkNoSignOutSince(signOutCount);
    if (siteToken !== null) return this.#exchange(siteToken.trim());
    const guest = this.#storage.loadGuest();
    if (guest && guest.token !== rejectedToken) {
      this.#renewIfDue(guest);
      return guest;
    }
    if (guest && Date.now() - this.#guestCreatedAt < MIN_GUEST_AGE_MS) {
      throw new TokenFailed("a node rejects a new guest; does a proxy drop Authorization?");
    }
    this.#newGuest ??= this.#createGuest(guest).finally(() => {
      this.#newGuest = null;
    });
    return this.#newGuest;
  }

  /** Keep the stored guest valid. The chat takes that token once its own has expired. */
  scheduleRenewal() {
    this.#renewalTimer = setTimeout(() => {
      this.scheduleRenewal();
      const guest = this.#storage.loadGuest();
      if (guest) this.#renewIfDue(guest);
    }, RENEWAL_CHECK_MS);
    this.#renewalTimer.unref?.(); // a program whose chat was closed must be able to end
  }

  stopRenewal() {
    clearTimeout(this.#renewalTimer);
  }

  /** Discard the results of all running requests. */
  cancel() {
    this.#signOutCount += 1;
    this.#newGuest = null;
  }

  /** @param {number} signOutCount */
  #checkNoSignOutSince(signOutCount) {
    if (signOutCount !== this.#signOutCount) throw new Unreachable("the user has signed out");
  }

  /** @returns {Promise<string | null>} null for a guest */
  async #askSite() {
    const { getToken } = this.#options;
    if (!getToken) return null;
    let timer;
    const timeout = new Promise((_, reject) => {
      timer = setTimeout(() => reject(new Error("timed out")), TOKEN_TIMEOUT_MS);
    });
    try {
      const token = await Promise.race([getToken(), timeout]);
      // A forgotten `return` must not turn a signed-in user into a guest.
      if (token === null || (token && typeof token === "string")) return token;
      throw new TypeError("expected a token, or null for a guest");
    } catch (error) {
      throw new TokenFailed(`getToken: ${error}`);
    } finally {
      clearTimeout(timer);
    }
  }

  /** @param {string} siteToken */
  async #exchange(siteToken) {
    try {
      const identity = await this.#api.exchangeSiteToken(siteToken);
      this.#reportSignIn();
      return { ...identity, siteToken };
    } catch (error) {
      throw isUnauthenticated(error) ? new TokenFailed(error.message) : error;
    }
  }

  /** Let the desk know that a guest no longer sees the chat. A node notes it only once. */
  #reportSignIn() {
    const guest = this.#storage.loadGuest();
    if (!guest) return;
    this.#api.credentials.setBearerToken(guest.token);
    const path = `${conversationPath(guest.user)}/signed-in`;
    this.#api.requestAnyNode({ path, body: {} }).catch(rethrowUnexpected); // the next start tries again
  }

  /** @param {Guest | null} rejected the stored guest, whom the new one replaces */
  async #createGuest(rejected) {
    const signOutCount = this.#signOutCount;
    const number = Math.floor(1e5 + 9e5 * Math.random());
    const { name, site } = this.#options;
    const identity = await this.#api.createIdentity(
      name?.trim().normalize() || `Visitor ${number}`,
      site,
    );
    this.#checkNoSignOutSince(signOutCount);
    const stored = this.#storage.loadGuest();
    if (stored && stored.token !== rejected?.token) return stored; // another tab was faster
    this.#saveGuest(identity);
    this.#guestCreatedAt = Date.now();
    if (rejected) this.#moveUnsent(rejected.user, identity.user);
    return identity;
  }

  /**
   * Let a guest's unsent messages begin the new conversation.
   * @param {string} oldUser
   * @param {string} user
   */
  #moveUnsent(oldUser, user) {
    const source = this.#storage.openUnsent(oldUser);
    const target = this.#storage.openUnsent(user);
    for (const message of source.all()) {
      target.put({ ...message, conversation: user, sender: user, replyTo: undefined });
    }
    source.clear();
  }

  /**
   * Extend a guest's identity in the background. The old token stays valid meanwhile.
   * @param {Guest} guest
   */
  async #renewIfDue({ user, token, renewAt }) {
    if (Date.now() < renewAt) return;
    this.#api.credentials.setBearerToken(token);
    try {
      const identity = await this.#api.renewIdentity();
      if (identity.user !== user) return; // a proxy has replaced the token
      if (this.#storage.loadGuest()?.token === token) this.#saveGuest(identity);
    } catch (error) {
      rethrowUnexpected(error); // the next check tries again
    }
  }

  /** @param {Identity} identity */
  #saveGuest({ user, token }) {
    this.#storage.saveGuest({ user, token, renewAt: Date.now() + RENEW_AFTER_MS });
  }
}
