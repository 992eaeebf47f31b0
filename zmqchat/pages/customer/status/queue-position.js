/** Shows how many customers are ahead in the queue, while an agent is working on it. */

import { byId, setText } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";

export class QueuePosition {
  /** @type {number | null} */
  #aheadCount = null;
  #isAway = false;

  constructor() {
    watchLanguage(() => this.show(this.#aheadCount));
  }

  /** @param {boolean} isAway whether no agent is available */
  setAway(isAway) {
    this.#isAway = isAway;
    this.show(this.#aheadCount);
  }

  /** @param {number | null} aheadCount null if the customer is not in the queue */
  show(aheadCount) {
    this.#aheadCount = aheadCount;
    const text = aheadCount ? t("queue.ahead", { count: aheadCount }) : t("queue.next");
    setText(byId("queue", HTMLElement), aheadCount === null || this.#isAway ? "" : text);
  }
}
