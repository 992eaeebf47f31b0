/** Shows how many customers are ahead in the queue. */

import { byId, setText } from "../ui/dom.js";
import { t, watchLanguage } from "../i18n.js";

export class QueuePosition {
  /** @type {number | null} */
  #ahead = null;

  constructor() {
    watchLanguage(() => this.show(this.#ahead));
  }

  /** @param {number | null} ahead null if the customer is not in the queue */
  show(ahead) {
    this.#ahead = ahead;
    const text = ahead ? t("queue.ahead", { count: ahead }) : t("queue.next");
    setText(byId("queue", HTMLElement), ahead === null ? "" : text);
  }
}
