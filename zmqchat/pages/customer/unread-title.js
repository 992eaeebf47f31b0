/** Shows the number of unread answers in the page's title. */

import { t, watchLanguage } from "../ui/i18n.js";
import { UnreadCounter } from "./unread.js";

export class UnreadTitle extends UnreadCounter {
  /** @param {string} desk the desk's account */
  constructor(desk) {
    super(desk);
    watchLanguage(() => this.show());
  }

  /** @param {import("../client/protocol.js").Message} message */
  add(message) {
    super.add(message);
    this.show();
  }

  reset() {
    super.reset();
    this.show();
  }

  /** @param {number} seq */
  markRead(seq) {
    super.markRead(seq);
    this.show();
  }

  show() {
    const title = t("service.name");
    document.title = this.count ? `(${this.count}) ${title}` : title;
  }
}
