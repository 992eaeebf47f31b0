/** Shows how many customers are ahead in the queue. */

import { byId, setText } from "../ui/dom.js";
import { t, watchLanguage } from "../i18n.js";

export class QueuePosition {
  /** @type {number | null} */
  #aheadCount = null;

  constructor() {
    watchLanguage(() => this.show(this.#aheadCount));
  }

  /** @param {number | null} aheadCount null if the customer is not in the queue */
  show(aheadCount) {
    this.#aheadCount = aheadCount;
    const text = aheadCount ? t("queue.ahead", { count: aheadCount }) : t("queue.next");
    setText(byId("queue", HTMLElement), aheadCount === null ? "" : text);
  }
}
