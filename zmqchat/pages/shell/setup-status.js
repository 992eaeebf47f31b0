/**
 * Loads the setup status, and shows restore-banner.html until a database restore or a doubted date is confirmed.
 *
 * @typedef {object} Setup
 * @property {boolean} restoreHold whether a database restore is awaiting confirmation
 * @property {boolean} isNew
 * @property {string} unconfirmedEmail an admin's own address, until it is confirmed
 * @property {Record<string, boolean>} steps whether each setup step is complete
 */

import { describeError } from "../net/failures.js";
import { confirmDialog } from "../ui/dialog.js";
import { byId, setText } from "../ui/dom.js";
import { dateFormatter, t } from "../ui/i18n.js";
import { setConnected } from "./connected.js";
import { ownNodeWith } from "../net/own-node.js";
import { Resource } from "../net/resource.js";

const POLL_MS = 5000;
const formatDate = dateFormatter({ dateStyle: "long" });
const formatTime = dateFormatter({ dateStyle: "long", timeStyle: "short" });

/**
 * Add to a text about a restore which erasures it could not know.
 * @param {string} text
 * @param {number | null | undefined} since
 */
function withErasures(text, since) {
  if (typeof since !== "number") return text;
  return [text, t("restore.repeat", { time: formatTime(new Date(since)) })].join(" ");
}

export class SetupStatus {
  #banner = byId("restore-banner", HTMLElement);
  #api;
  /** @type {Resource<import("../net/routes.js").Result<ApiPaths["/api/setup"]["get"]>>} */
  #status = new Resource(() => this.#api.get("/api/setup"), () => this.#show());
  #view;

  /**
   * @param {import("../client/credentials.js").Credentials} credentials
   * @param {{show: (setup: Setup) => void, isVisible: boolean}} [view] another view of the status.
   *   The status is polled only while that view or the banner is visible.
   */
  constructor(credentials, view) {
    this.#api = ownNodeWith(credentials);
    this.#view = view;
    const poll = () => {
      if (!document.hidden && (!this.#banner.hidden || view?.isVisible)) this.refresh();
    };
    setInterval(poll, POLL_MS);
    document.addEventListener("visibilitychange", poll);
    byId("restore-confirm", HTMLElement).addEventListener("click", () => this.#confirm());
  }

  /** Load for the first time. It reloads with the other resources after a reconnect. */
  start() {
    if (this.#status.key === null) this.refresh();
  }

  /** Load the status. On failure, keep showing the previous status. */
  refresh() {
    return this.#status.open("");
  }

  async #confirm() {
    const data = this.#status.data?.data;
    const date = data?.restoreHold ? null : data?.doubtedDate;
    const question = date
      ? t("date.question", { date: formatDate(new Date(date)) })
      : withErasures(t("restore.question"), data?.repeatErasuresSince);
    const answers = { yes: t("restore.confirm"), no: t("message.cancel") };
    if (!(await confirmDialog(question, answers))) return;
    try {
      const status = date
        ? this.#api.changes.send("/api/date/confirm", { body: { date }, repeat: "safe" })
        : this.#api.changes.send("/api/restore/confirm", { repeat: "never" });
      this.#status.set("", await status);
    } catch (error) {
      setText(byId("restore-problem", HTMLElement), describeError(error));
    }
  }

  #show() {
    const data = this.#status.data?.data;
    if (!data) return;
    const texts = data.restoreHold ? [withErasures(t("restore.held"), data.repeatErasuresSince)] : [];
    if (data.doubtedDate && data.hasRetention) {
      texts.push(t("date.jumped", { date: formatDate(new Date(data.doubtedDate)) }), t("date.waiting"));
    }
    setText(byId("restore-text", HTMLElement), texts.join(" "));
    this.#banner.hidden = texts.length === 0;
    setConnected(data.connected);
    this.#view?.show(data);
  }
}
