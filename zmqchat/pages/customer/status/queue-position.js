/** Shows how many customers are ahead in the queue, while an agent is working on it. */

import { byId, setText } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";

const CONFIRM_MS = 4000; // a node sends the positions every 1.5 s

export class QueuePosition {
  /** @type {number | null} */
  #aheadCount = null;
  #isAway = false;
  /** @type {number | undefined} */
  #expiry;

  constructor() {
    watchLanguage(() => this.#render());
  }

  /** A new session gets no event if the customer has left the queue during the gap. */
  connected() {
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => this.show(null), CONFIRM_MS);
  }

  /** @param {boolean} isAway whether no agent is available */
  setAway(isAway) {
    this.#isAway = isAway;
    this.#render();
  }

  /** @param {number | null} aheadCount null if the customer is not in the queue */
  show(aheadCount) {
    clearTimeout(this.#expiry);
    this.#aheadCount = aheadCount;
    this.#render();
  }

  #render() {
    const aheadCount = this.#aheadCount;
    const text = aheadCount ? t("queue.ahead", { count: aheadCount }) : t("queue.next");
    setText(byId("queue", HTMLElement), aheadCount === null || this.#isAway ? "" : text);
  }
}
