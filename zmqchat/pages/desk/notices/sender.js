/**
 * Sends notices. The browser stores each with its recipients until a node has all its messages, so
 * that a reload or another tab finishes it. Nodes recognise the repeats by the client id.
 *
 * @typedef {ApiSchemas["NoticeRecipient"]} Recipient
 *
 * @typedef {object} PendingNotice
 * @property {string} clientId
 * @property {string} msg with its placeholders
 * @property {string} agent
 * @property {import("./texts.js").Addressee[]} addressees
 * @property {number} skippedCount in the preview
 *
 * @typedef {PendingNotice & {submittedAt: number}} SubmittedNotice
 */

import { names } from "../../chat/session.js";
import { newClientId } from "../../client/client-id.js";
import { Refused, Unreachable } from "../../client/rest.js";
import { Drafts, PANEL_PREFIXES } from "../../compose/drafts.js";
import { pendingNoticePrefix } from "../../compose/pending-keys.js";
import { isSignedOut, PendingTextStorage, PendingTexts } from "../../compose/pending-texts.js";
import { describeError } from "../../net/failures.js";
import { browserStorage } from "../../ui/browser/storage.js";
import { setText } from "../../ui/dom.js";
import { formatList, t } from "../../ui/i18n.js";
import { showToast } from "../../ui/toasts.js";
import { keepSending } from "../writing/pending-requests.js";
import { makeMessage, toRequests } from "./texts.js";

export const DRAFT = ""; // the key of the new text; there is one for all selections
const MAX_DELAY_MS = 3_600_000; // after that, its author decides whether the text still holds
const TIMEOUT_MS = 30_000; // with a distant database, a request takes seconds
const RESULT_MS = 30_000; // the agent may be looking elsewhere

export class NoticeSender {
  #api;
  #drafts;
  #pending;

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {string} user
   * @param {string} agent her display name
   */
  constructor(api, user, agent) {
    this.agent = agent;
    this.#api = api;
    this.#drafts = new Drafts(user, PANEL_PREFIXES.notice);
    const stored = new PendingTextStorage(user, browserStorage, pendingNoticePrefix);
    this.#pending = keepSending(
      new PendingTexts(stored, ({ message }, signal) =>
        this.#send(/** @type {SubmittedNotice} */ (message), signal),
      ),
    );
  }

  /** The draft, and each refused or interrupted notice under its client id, with any edits. */
  get unsent() {
    const texts = new Map(this.#refused.map(({ clientId, msg }) => [clientId, msg]));
    const isSending = () => false;
    for (const key of this.#drafts.conversations) texts.set(key, this.#drafts.get(key, isSending));
    return texts;
  }

  /**
   * @param {string} key in `unsent`
   * @param {string} text "" deletes it, and leaves the other texts
   */
  save(key, text) {
    this.#drafts.save(key, text);
    if (text === "" && this.#refused.some(({ clientId }) => clientId === key))
      this.#pending.remove(key);
  }

  get #refused() {
    return this.#pending.all.filter(({ isReturned }) => isReturned).map(({ message }) => message);
  }

  /**
   * A refused notice keeps its id, since some customers may already have it.
   * @param {string} text
   */
  chooseId(text) {
    return this.#refused.find(({ msg }) => msg === text)?.clientId ?? newClientId();
  }

  /**
   * @param {string} clientId
   * @param {string[]} conversations
   * @param {string[]} blanks
   * @returns {Promise<Recipient[]>}
   */
  async preview(clientId, conversations, blanks) {
    const body = { clientId, conversations, blanks };
    const { changes } = this.#api;
    return (await changes.send("/api/notices/preview", { body, repeat: "never" })).data;
  }

  /**
   * @param {string} key of its text in `unsent`
   * @param {PendingNotice} notice
   */
  submit(key, notice) {
    this.save(key, "");
    const message = { ...notice, submittedAt: Date.now() };
    this.#pending.submit({ kind: "notice", conversation: DRAFT, message });
  }

  /**
   * @param {SubmittedNotice} notice
   * @param {AbortSignal} signal
   */
  async #send(notice, signal) {
    const { clientId, msg, agent, addressees, skippedCount, submittedAt } = notice;
    const isExpired = () => Date.now() > submittedAt + MAX_DELAY_MS;
    const progress = showToast("", "good", Infinity);
    /** @type {ApiSchemas["NoticeResult"][]} */
    const results = [];
    try {
      for (const messages of toRequests(addressees.map((one) => makeMessage(msg, agent, one)))) {
        setText(progress, t("bulk.progress", { done: results.length, count: addressees.length }));
        const { data } = await this.#api.changes.send("/api/notices", {
          body: { clientId, messages },
          repeat: "until-done",
          timeoutMs: TIMEOUT_MS,
          signal,
          isExpired,
        });
        results.push(...data);
      }
    } catch (error) {
      const isLate = error instanceof Unreachable && !signal.aborted && isExpired();
      if (isLate || (error instanceof Refused && !isSignedOut(error))) {
        notice.addressees = []; // the text is kept, but no erasure would reach these names
        reportFailure(isLate ? t("notice.late") : describeError(error));
      }
      throw isLate ? new Refused("the notice is too old", "expired") : error;
    } finally {
      progress.remove();
    }
    report(results, skippedCount);
    return results;
  }
}

/**
 * @param {ApiSchemas["NoticeResult"][]} results
 * @param {number} skippedCount those that the agent has already seen in the preview
 */
function report(results, skippedCount) {
  const changed = results.filter(({ skipped }) => skipped).map((one) => one.conversation);
  const changedNames = formatList(changed.map((name) => names.get(name)));
  const parts = [
    t("notice.sent", { count: results.length - changed.length }),
    changed.length > 0 && t("bulk.skipped", { count: changed.length, names: changedNames }),
    skippedCount > 0 && t("notice.not_sent_to", { count: skippedCount }),
  ];
  showToast(parts.filter(Boolean).join(" "), "good", RESULT_MS);
}

/**
 * The toast stays until the agent uses this tab, which may be hidden now.
 * @param {string} reason
 */
function reportFailure(reason) {
  const toast = showToast(t("notice.failed", { reason }), "bad", Infinity);
  const removeLater = () => setTimeout(() => toast.remove(), RESULT_MS);
  for (const type of ["pointerdown", "keydown"])
    addEventListener(type, removeLater, { once: true, capture: true });
}
