/**
 * Shows how an answer will reach the open conversation's customer, above the field, and what became
 * of each answer, below it.
 *
 * @typedef {import("../../chat/bubble.js").Entry} Entry
 * @typedef {import("./customer-details.js").CustomerDetails} CustomerDetails
 * @typedef {import("../../ui/i18n.js").Key} Key
 *
 * @typedef {object} DeliveryReport
 * @property {number} seq
 * @property {string} state
 * @property {string | null} reason
 * @property {string} time
 *
 * @typedef {object} MailOutlook
 * @property {string} status
 * @property {string} address
 * @property {number} afterS
 * @property {number[]} queued
 * @property {string | null} dueTime
 *
 * @typedef {Pick<Entry, "status" | "tone" | "icon" | "remedy">} Receipt
 */

import { serverNow } from "../../ui/browser/clock.js";
import { byId, make } from "../../ui/dom.js";
import { conversationPath } from "../../net/api.js";
import { CoalescedLoad } from "../../net/coalesced-load.js";
import { describeError } from "../../net/failures.js";
import { nullIfNotFound, rethrowUnexpected } from "../../net/rest.js";
import { showError } from "../../ui/toasts.js";
import { currentLocale, dateFormatter, t } from "../../ui/i18n.js";

/** @type {Readonly<Record<string, Key>>} why no e-mail is sent, by status */
const OBSTACLES = Object.freeze({
  no_address: "delivery.no_address",
  bad_address: "delivery.bad_address",
  unsubscribed: "delivery.unsubscribed",
  off: "delivery.off",
  failing: "delivery.failing",
});

/** @type {Readonly<Record<string, Key>>} */
const REASONS = Object.freeze({
  no_such_address: "delivery.no_such_address",
  mailbox_full: "delivery.mailbox_full",
  unavailable: "delivery.unavailable",
});

const SENDING_STATUSES = ["ready", "bad_address", "failing"];

const formatClock = dateFormatter({ timeStyle: "short" });
const formatDateTime = dateFormatter({ dateStyle: "medium", timeStyle: "short" });

/** @param {string | null} [reason] why an answer was not delivered */
export function describeFailure(reason) {
  return t(REASONS[reason ?? ""] ?? "delivery.refused");
}

export class DeliveryStatus {
  #api;
  #isReadOnly;
  #onLoaded;
  #line = byId("outlook", HTMLElement);
  /** @type {string | null} */
  #conversation = null;
  #isOnline = false;
  /** @type {MailOutlook | null} */
  #mail = null;
  /** @type {Map<number, DeliveryReport>} by seq */
  #reports = new Map();
  /** @type {Set<string>} the conversations whose answers are e-mailed without the delay */
  #atOnce = new Set();
  #editAddress = () => {};
  #loader = new CoalescedLoad(() => this.#load());

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {boolean} isReadOnly whether the agent is an auditor
   * @param {() => void} onLoaded
   */
  constructor(api, isReadOnly, onLoaded) {
    this.#isReadOnly = isReadOnly;
    this.#api = api;
    this.#onLoaded = onLoaded;
    byId("log", HTMLElement).addEventListener("click", ({ target }) => {
      const { action } = /** @type {HTMLElement} */ (target).dataset;
      if (action === "change-address") this.#editAddress();
      if (action !== "mail-again" || this.#conversation === null) return;
      focusField();
      this.#sendNow(this.#conversation, true);
    });
  }

  /**
   * Follow the open conversation, and reload when its customer comes or leaves.
   * @param {string | null} conversation
   * @param {boolean} isOnline
   */
  async follow(conversation, isOnline) {
    if (conversation === this.#conversation && isOnline === this.#isOnline) return;
    if (conversation !== this.#conversation) {
      [this.#mail, this.#reports] = [null, new Map()];
      this.#line.replaceChildren(); // the last customer may have been erased
    }
    [this.#conversation, this.#isOnline] = [conversation, isOnline];
    if (isOnline) this.#atOnce.delete(conversation ?? "");
    await this.#loader.request();
  }

  /** @param {string | null} conversation one whose address or delivery states may have changed */
  async reload(conversation) {
    if (conversation === this.#conversation) await this.#loader.request();
  }

  /**
   * @param {string} conversation one with a new or edited answer, which may await an e-mail
   * @param {boolean} isOwn whether it was written on this page; a colleague expects the delay
   */
  async onAnswer(conversation, isOwn) {
    if (isOwn && this.#atOnce.has(conversation)) await this.#sendNow(conversation, false);
    else if (!this.#isOnline) await this.reload(conversation);
  }

  /**
   * @param {string} name the customer's display name
   * @param {CustomerDetails} details
   */
  showOutlook(name, details) {
    this.#editAddress = () => details.editEmail();
    const line = make("span", "", ...this.#describeOutlook(name, details));
    if (!line.isEqualNode(this.#line.firstChild)) this.#line.replaceChildren(line);
  }

  /**
   * Label the answers. Of consecutive ones with the same label, only the last one shows it.
   * @param {string | null} conversation
   * @param {Entry[]} entries in order; changed in place
   */
  addReceipts(conversation, entries) {
    const isCurrent = conversation === this.#conversation;
    let next = "";
    for (const entry of entries.filter(({ isOwn }) => isOwn).reverse()) {
      const receipt = entry.isRead
        ? { status: t("message.read"), icon: "read" }
        : this.#describe(entry, isCurrent);
      if (receipt.status !== next) Object.assign(entry, receipt);
      next = receipt.status;
    }
  }

  /**
   * @param {string} name
   * @param {CustomerDetails} details
   * @returns {(string | Node)[]}
   */
  #describeOutlook(name, details) {
    if (this.#isOnline) return [t("delivery.here", { name })];
    if (this.#mail === null) return [];
    const { status, address, afterS } = this.#mail;
    if (status === "ready") {
      const isAtOnce = this.#atOnce.has(this.#conversation ?? "");
      const text = isAtOnce
        ? make("span", "by-mail", t("delivery.at_once", { email: address }))
        : t("delivery.by_mail", { name, time: formatDelay(afterS) });
      const label = t(isAtOnce ? "message.cancel" : "delivery.now");
      return [text, " ", makeButton(label, () => this.#toggleAtOnce())];
    }
    const email = status === "no_address" ? details.offeredEmail : "";
    if (email) {
      const use = makeButton(t("customer.use_email"), () => details.useOfferedEmail());
      return [t("delivery.left"), " ", t("customer.wrote_email", { email }), " ", use];
    }
    const obstacle = make("strong", "", t(OBSTACLES[status] ?? "delivery.failing"));
    const outcome = t(status === "failing" ? "delivery.delayed" : "delivery.next_visit");
    return [obstacle, " ", outcome, ...(status === "off" ? [" ", makeMailLink(address)] : [])];
  }

  /** Start or stop e-mailing the open conversation's answers at once, also the queued ones. */
  #toggleAtOnce() {
    const conversation = this.#conversation ?? "";
    if (!this.#atOnce.delete(conversation)) {
      this.#atOnce.add(conversation);
      this.#sendNow(conversation, false);
    }
    this.#onLoaded();
  }

  /**
   * @param {string} conversation
   * @param {boolean} again whether to include answers that failed or were not confirmed
   */
  async #sendNow(conversation, again) {
    try {
      await this.#api.request({ path: deliveryPath(conversation), body: { again } });
      await this.reload(conversation);
    } catch (error) {
      rethrowUnexpected(error);
      this.#atOnce.delete(conversation);
      showError(describeError(error));
      this.#onLoaded();
    }
  }

  /**
   * @param {Entry} entry an unread answer
   * @param {boolean} isCurrent whether the loaded states are those of its conversation
   * @returns {Receipt}
   */
  #describe({ seq }, isCurrent) {
    const report = isCurrent ? this.#reports.get(seq) : undefined;
    const mail = isCurrent && this.#mail?.queued.includes(seq) ? this.#mail : null;
    const reason = describeFailure(report?.reason);
    if (report?.state === "queued" && report.reason) {
      return { status: t("delivery.retrying", { reason }), tone: "warning" };
    }
    if (mail?.status === "ready" && !this.#isOnline) {
      const dueAt = Math.max(Date.parse(mail.dueTime ?? ""), serverNow());
      return { status: t("delivery.follows", { time: formatTime(new Date(dueAt)) }), icon: "unread" };
    }
    switch (report?.state) {
      case "sent":
        return { status: t("delivery.sent", { time: formatTime(new Date(report.time)) }), icon: "mailed" };
      case "unknown":
        return { status: t("delivery.unknown"), tone: "warning", remedy: this.#findRemedy(report) };
      case "failed": {
        const remedy = this.#findRemedy(report);
        return { status: t("delivery.failed", { reason }), tone: "alarm", icon: "failed", remedy };
      }
      default:
        return { status: t("delivery.unread"), icon: "unread" };
    }
  }

  /**
   * @param {DeliveryReport} report of an answer that has not arrived, or may not have
   * @returns {Receipt["remedy"]}
   */
  #findRemedy({ state, reason }) {
    if (this.#isReadOnly) return undefined;
    if (reason === "no_such_address") {
      return { action: "change-address", label: t("delivery.change_address") };
    }
    if (this.#isOnline || !SENDING_STATUSES.includes(this.#mail?.status ?? "")) return undefined;
    return { action: "mail-again", label: t(state === "failed" ? "message.retry" : "delivery.send_again") };
  }

  async #load() {
    const conversation = this.#conversation;
    if (conversation === null) return;
    const path = deliveryPath(conversation);
    // Upgrade from 0.3: its nodes lack this route.
    /** @type {{mail: MailOutlook, states: DeliveryReport[]} | undefined} */
    const loaded = (await nullIfNotFound(this.#api.request({ path })))?.data;
    if (conversation !== this.#conversation) return;
    this.#mail = loaded?.mail ?? null;
    this.#reports = new Map(loaded?.states.map((report) => [report.seq, report]));
    this.#onLoaded();
  }
}

/** @param {string} conversation */
function deliveryPath(conversation) {
  return `${conversationPath(conversation)}/delivery`;
}

/** Call this when a button that is about to disappear is pressed. */
function focusField() {
  byId("text", HTMLElement).focus();
}

/**
 * @param {string} text
 * @param {() => void} onClick
 */
function makeButton(text, onClick) {
  const button = make("button", "quiet", text);
  button.type = "button";
  button.addEventListener("click", () => {
    focusField();
    onClick();
  });
  return button;
}

/** @param {string} email */
function makeMailLink(email) {
  const link = make("a", "", t("delivery.write_to", { email }));
  link.href = `mailto:${encodeURIComponent(email)}`;
  return link;
}

/** @param {Date} date */
function formatTime(date) {
  const isToday = date.toDateString() === new Date(serverNow()).toDateString();
  return isToday ? formatClock(date) : formatDateTime(date);
}

/** @param {number} seconds */
function formatDelay(seconds) {
  const [unit, count] = seconds < 60 ? ["second", seconds] : ["minute", seconds / 60];
  return Math.round(count).toLocaleString(currentLocale(), { style: "unit", unit });
}
