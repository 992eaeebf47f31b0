/**
 * Shows and remembers that the customer is blocked. It deletes nothing, since a block can be undone.
 *
 * The next page knows of the block before any node responds, so it offers no new identity meanwhile.
 */

import { api, usesAccounts } from "../chat/session.js";
import { CLOSE_KINDS } from "../client/protocol.js";
import { Refused } from "../client/rest.js";
import { checkOnWake } from "../client/wake.js";
import { BLOCKED_PREFIX } from "../compose/clear-local-data.js";
import { personalStorage } from "../ui/browser/storage.js";
import { isPageVisible } from "../ui/browser/visibility.js";
import { byId } from "../ui/dom.js";
import { BlockChecks } from "./block-checks.js";

/** @param {string} user */
export function wasBlocked(user) {
  return personalStorage().get(BLOCKED_PREFIX + user) !== "";
}

/** @param {string} user @param {boolean} isBlocked */
export function rememberBlock(user, isBlocked) {
  if (isBlocked !== wasBlocked(user)) {
    personalStorage().set(BLOCKED_PREFIX + user, isBlocked ? "yes" : "");
  }
}

export function isBlockShown() {
  return !byId("blocked", HTMLElement).hidden;
}

/** @param {boolean} isBlocked customer.css then hides what cannot work, and *Forget* */
export function showBlock(isBlocked) {
  byId("blocked", HTMLElement).hidden = !isBlocked;
  byId("text", HTMLTextAreaElement).readOnly = isBlocked;
  document.documentElement.classList.toggle("is-blocked", isBlocked);
}

/** @param {() => Promise<unknown>} check */
export function makeBlockChecks(check) {
  const checks = new BlockChecks(check, isPageVisible);
  checkOnWake(checks);
  for (const type of ["focus", "pointerdown"]) addEventListener(type, () => checks.checkNow());
  return checks;
}

/** Pauses a running chat while its customer is blocked, and resumes it when the block ends. */
export class BlockWatcher {
  #user;
  #chat;
  #connection;
  #checks = makeBlockChecks(() => this.#check());

  /**
   * @param {string} user
   * @param {import("../chat/chat.js").Chat} chat
   * @param {import("../client/connection.js").Connection} connection
   */
  constructor(user, chat, connection) {
    this.#user = user;
    this.#chat = chat;
    this.#connection = connection;
    chat.composer.hooks.maySend = () => !isBlockShown();
  }

  begin() {
    rememberBlock(this.#user, true);
    showBlock(true);
    this.#checks.start();
  }

  end() {
    this.stopChecks();
    rememberBlock(this.#user, false);
    showBlock(false);
    const { outbox } = this.#chat;
    for (const { clientId, refusal } of outbox.messagesIn(this.#user)) {
      if (refusal === "disabled") outbox.retry(clientId); // an upload that the block ended
    }
  }

  stopChecks() {
    this.#checks.stop();
  }

  /** Connect again if the block has ended. In open mode, only connecting can find that out. */
  async #check() {
    try {
      if (usesAccounts) await api.checkAccount();
    } catch (error) {
      if (!(error instanceof Refused && CLOSE_KINDS[error.code] === "unknown")) throw error;
      return this.#connection.stop(error.code, error.message); // erased or expired
    }
    this.stopChecks();
    this.#connection.start();
  }
}
