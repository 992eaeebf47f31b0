/**
 * Loads the setup status, and shows restore-banner.html until a database restore is confirmed.
 *
 * @typedef {object} Setup
 * @property {boolean} restoreHold whether a database restore is awaiting confirmation
 * @property {boolean} isNew
 * @property {Record<string, boolean>} steps whether each setup step is complete
 */

import { describeError } from "../net/failures.js";
import { confirmDialog } from "../ui/dialog.js";
import { byId, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { setConnected } from "./connected.js";
import { ownNodeWith } from "../net/own-node.js";
import { Resource } from "../net/resource.js";

const POLL_MS = 5000;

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
    byId("restore-confirm", HTMLElement).addEventListener("click", () => this.#confirmRestore());
  }

  /** Load for the first time. It reloads with the other resources after a reconnect. */
  start() {
    if (this.#status.key === null) this.refresh();
  }

  /** Load the status. On failure, keep showing the previous status. */
  refresh() {
    return this.#status.open("");
  }

  async #confirmRestore() {
    const answers = { yes: t("restore.confirm"), no: t("message.cancel") };
    if (!(await confirmDialog(t("restore.question"), answers))) return;
    try {
      this.#status.set("", await this.#api.changes.send("/api/restore/confirm", { repeat: "never" }));
    } catch (error) {
      setText(byId("restore-problem", HTMLElement), describeError(error));
    }
  }

  #show() {
    const data = this.#status.data?.data;
    if (!data) return;
    this.#banner.hidden = !data.restoreHold;
    setConnected(data.connected);
    this.#view?.show(data);
  }
}
