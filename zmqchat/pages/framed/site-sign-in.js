/**
 * Exchanges the token that the site's server has signed for a customer identity.
 *
 * Any stored identity is that of the host's user; see user-storage.js. It is a guest's if they wrote
 * while their token was expired. A user who is known to be blocked never becomes a guest.
 *
 * @typedef {import("../client/protocol.js").Identity} Identity
 */

import { api, identityMode, usesAccounts } from "../chat/session.js";
import { Refused, rethrowUnexpected } from "../client/rest.js";
import { clearErasedTexts, clearLocalData } from "../compose/clear-local-data.js";
import { makeBlockChecks, rememberBlock, showBlock, wasBlocked } from "../customer/block.js";
import { canLeave } from "../customer/can-leave.js";
import { SIGNED_IN_PREFIX } from "../customer/ownership.js";
import { accountOf } from "../customer/user-storage.js";
import { SITE_SEPARATOR } from "../customer/site-identity.js";
import { untilAnswered } from "../customer/starting.js";
import { browserCustomer } from "../customer/this-browser.js";
import { hostPage } from "../customer/visit.js";
import { browserStorage, IDENTITY_KEY } from "../ui/browser/storage.js";
import { isPageVisible } from "../ui/browser/visibility.js";
import { reportSignIns } from "./guest-chat.js";

/** @param {unknown} result */
const isRejected = (result) => result instanceof Refused && result.code === "unauthenticated";

export class SiteSignIn {
  #host;
  #queue = Promise.resolve(); // one exchange at a time
  #isExpired = false; // whether nodes reject the stored identity
  #isLockedOut = false; // whether the last exchange failed and left the user without a chat
  #isRenewing = false;
  #isReloading = false;
  #blockChecks = makeBlockChecks(() => this.refresh()); // while a blocked user has no identity

  /** @param {import("../customer/host.js").Host} host */
  constructor(host) {
    this.#host = host;
  }

  /** Store the identity with which the chat starts, if the user can have one. */
  start() {
    this.#queue = this.#signIn(false).then(() => {
      reportSignIns();
    });
    return this.#queue;
  }

  /** Reload the running chat if it gets another identity. */
  refresh() {
    this.#queue = this.#queue.then(async () => {
      if (this.#isReloading || !(await this.#signIn(isPageVisible()))) return;
      this.#isReloading = true;
      location.reload();
    });
    return this.#queue;
  }

  retry() {
    if (this.#isLockedOut) this.refresh();
  }

  async onExpired() {
    if (this.#isRenewing) return;
    this.#isExpired = true;
    this.#isRenewing = true;
    await this.refresh();
    this.#isRenewing = false;
  }

  /**
   * @param {boolean} isOnScreen
   * @returns {Promise<boolean>} whether the stored identity has changed
   */
  async #signIn(isOnScreen) {
    if (!usesAccounts || !hostPage.user?.token) return false;
    const stored = browserCustomer.current;
    const guest = stored?.user.includes(SITE_SEPARATOR) ? null : stored;
    const isValid = stored !== null && !guest && !this.#isExpired;
    if (isValid && Date.now() < stored.renewAt) return false;
    if (guest && !(await canLeave(guest, isOnScreen))) return false;

    let result = await this.#exchange();
    if (isRejected(result) && hostPage.user?.canRenew) {
      if (isValid) return false;
      if (await this.#renewToken()) result = await this.#exchange();
    }
    if (result instanceof Error) {
      const code = result instanceof Refused ? result.code : "unreachable";
      if (!this.#blockChecks.isActive) this.#host.post("error", { code, message: result.message });
      this.#isLockedOut = this.#isExpired || (!stored && identityMode === "required");
      const concernsBlock = code === "disabled" || (!guest && wasBlocked(accountOf(hostPage.user)));
      if (concernsBlock && !isValid) return this.#onBlocked(code, isOnScreen);
      return isRejected(result) && !guest && this.#fallBackToGuest(stored?.token);
    }
    return this.#store(result, isOnScreen);
  }

  /** @returns {Promise<Identity | Error>} */
  async #exchange() {
    const request = () => api.exchangeSiteToken(hostPage.user?.token ?? "");
    // Without a usable identity, one lost response would make the user a guest, or lock them out.
    const isNeeded = this.#isExpired || browserCustomer.current === null;
    try {
      return await (isNeeded ? untilAnswered(request) : request());
    } catch (error) {
      rethrowUnexpected(error);
      return error;
    }
  }

  /** @returns {Promise<boolean>} whether the site's `getToken` has provided a new token */
  async #renewToken() {
    const rejected = hostPage.user?.token;
    // The widget removes this frame instead of answering if the token is another person's.
    const { who } = await new Promise((resolve) => {
      this.#host.on("token", resolve);
      this.#host.post("token");
    });
    hostPage.user = who;
    return Boolean(who?.token) && who.token !== rejected;
  }

  /**
   * @param {string} code why the exchange failed
   * @param {boolean} isOnScreen
   * @returns {Promise<boolean>} whether a running chat must start again
   */
  async #onBlocked(code, isOnScreen) {
    const account = accountOf(hostPage.user);
    if (code === "erased") {
      clearLocalData(account);
      return true;
    }
    rememberBlock(account, true);
    if (!(await this.#leaveGuest(isOnScreen))) return false;
    const wasGuest = browserCustomer.current?.user.includes(SITE_SEPARATOR) === false;
    if (wasGuest) browserStorage.set(IDENTITY_KEY, "");
    showBlock(true);
    // An expired token reveals nothing; the next `identify` or page brings a new one.
    if (code === "unauthenticated" && !hostPage.user?.canRenew) this.#blockChecks.stop();
    else this.#blockChecks.start();
    return wasGuest;
  }

  /** @param {Identity} identity @param {boolean} isOnScreen */
  async #store(identity, isOnScreen) {
    clearErasedTexts(identity);
    rememberBlock(identity.user, false);
    if (!(await this.#leaveGuest(isOnScreen))) return false;
    if (!browserCustomer.current) await browserCustomer.endSharedGuest().catch(rethrowUnexpected);
    browserCustomer.store(identity);
    return true;
  }

  /**
   * @param {boolean} isOnScreen
   * @returns {Promise<boolean>} false if a guest's chat must continue
   */
  async #leaveGuest(isOnScreen) {
    const stored = browserCustomer.current;
    if (stored && !stored.user.includes(SITE_SEPARATOR)) {
      if (!(await canLeave(stored, isOnScreen))) return false; // they may have written meanwhile
      browserStorage.set(SIGNED_IN_PREFIX + stored.user, JSON.stringify(stored));
    }
    return true;
  }

  /**
   * Give up an expired identity. The account's drafts and unsent messages wait for its return.
   * @param {string | undefined} expiredToken
   */
  #fallBackToGuest(expiredToken) {
    if (!this.#isExpired || identityMode === "required") return false;
    // Another tab may have renewed it.
    if (browserCustomer.current?.token === expiredToken) browserStorage.set(IDENTITY_KEY, "");
    return true;
  }
}
