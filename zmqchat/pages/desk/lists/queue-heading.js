/**
 * The group headings of "Waiting". Live chats and closing reply windows that are out of sight, or
 * held back by a frozen order, sound once and are counted in the sticky heading. While another
 * tab is selected, a dot on the tab shows that a live chat is waiting.
 *
 * @typedef {import("../state/queue-order.js").Wait} Wait
 */

import { chimeOnce, predatesConnection } from "../../chat/notices.js";
import { serverNow } from "../../client/clock.js";
import { isPageVisible } from "../../ui/browser/visibility.js";
import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { isClosing } from "../state/queue-order.js";

export class QueueHeading {
  /** @type {string | null} the open conversation */
  selected = null;
  #panel = byId("waiting-panel", HTMLElement);
  #link = byId("queue-signal", HTMLButtonElement);
  #list;
  /** @type {Wait[]} live chats and closing windows */
  #pressing = [];
  /** @type {Set<string>} */
  #heldBack = new Set();
  /** @type {Set<string>} waiting customers who have been seen or heard as pressing */
  #noticed = new Set();
  #target = "";

  /**
   * @param {import("./customer-list.js").CustomerList} list
   * @param {(name: string) => void} onReveal
   */
  constructor(list, onReveal) {
    this.#list = list;
    this.#panel.prepend(byId("queue-heading", HTMLElement));
    this.#panel.addEventListener("scroll", () => this.#render());
    new ResizeObserver(() => this.#render()).observe(this.#panel);
    this.#link.addEventListener("click", () => onReveal(this.#target));
  }

  /**
   * @param {Wait[]} waits in queue order
   * @param {(name: string) => boolean} isSeen whether the conversation or its row is on the screen
   * @param {boolean} isSilent
   */
  show(waits, isSeen, isSilent) {
    const now = serverNow();
    this.#pressing = waits.filter((wait) => wait.here || isClosing(wait, now));
    this.#heldBack = this.#findHeldBack(waits);
    const isMissed = (/** @type {Wait} */ { conversation, here, since }) => {
      if (this.#noticed.has(conversation)) return false;
      // A hidden page already sounds for each message that is written while it is connected.
      if (!isPageVisible()) return !here || predatesConnection(since);
      return this.#heldBack.has(conversation) || !isSeen(conversation);
    };
    if (!isSilent && this.#pressing.some(isMissed)) chimeOnce();
    const known = waits.filter(({ conversation }) => this.#noticed.has(conversation));
    this.#noticed = new Set([...known, ...this.#pressing].map(({ conversation }) => conversation));
    this.#markTab(this.#pressing.filter(({ here }) => here).length);
    this.#render();
  }

  /** @param {number} count the waiting customers who are here now */
  #markTab(count) {
    byId("waiting-here", HTMLElement).hidden = count === 0;
    byId("waiting-tab", HTMLElement).title = count > 0 ? t("queue.here_count", { count }) : "";
  }

  /**
   * Return the pressing rows that are shown below an ordinary row which they should precede.
   * @param {Wait[]} waits
   */
  #findHeldBack(waits) {
    const pressing = new Set(this.#pressing);
    /** @type {Set<string>} */
    const held = new Set();
    let firstOrdinary = Infinity;
    for (const wait of [...waits].reverse()) {
      const index = this.#list.indexOf(wait.conversation);
      if (index === undefined) continue;
      if (!pressing.has(wait)) firstOrdinary = Math.min(firstOrdinary, index);
      else if (index > firstOrdinary) held.add(wait.conversation);
    }
    return held;
  }

  #render() {
    const { split, topIndex } = this.#list.layout;
    const { firstDepartedIndex } = this.#list;
    const missed = this.#pressing.filter(({ conversation, here }) => {
      if (this.#heldBack.has(conversation)) return true;
      const index = this.#list.indexOf(conversation) ?? -1;
      if (index < 0 && conversation === this.selected) return false;
      // Live chats that only continue below the screen are in their place.
      if (here && index > topIndex && index < firstDepartedIndex) return false;
      return !this.#list.isInView(conversation);
    });
    const live = missed.filter(({ here }) => here).length;
    const closing = missed.length - live;
    this.#target = missed[0]?.conversation ?? "";
    const isBelow =
      !this.#heldBack.has(this.#target) && (this.#list.indexOf(this.#target) ?? 0) > topIndex;
    const counts = [
      live && t("queue.here_count", { count: live }),
      closing && t("queue.closing_count", { count: closing }),
    ];
    setText(byId("queue-signal-text", HTMLElement), counts.filter(Boolean).join(" · "));
    this.#link.hidden = missed.length === 0;
    this.#link.classList.toggle("closing", live === 0);
    this.#link.classList.toggle("below", isBelow);
    const title = t(topIndex < split ? "queue.here" : "queue.by_deadline");
    setText(byId("queue-group", HTMLElement), split > 0 ? title : "");
    this.#panel.classList.toggle("grouped", split > 0);
    byId("queue-second", HTMLElement).hidden = topIndex >= split; // the sticky heading has its text
    byId("queue-second", HTMLElement).style.setProperty("--split", String(split));
  }
}
