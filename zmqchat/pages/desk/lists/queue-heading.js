/**
 * The group headings of "Waiting". The sticky one counts the live chats, silent or unattended
 * running chats and closing reply windows that are out of sight, or held back by a frozen order.
 * While another tab is selected, a dot on the tab shows that such a chat exists.
 *
 * @typedef {import("../state/queue-order.js").Wait} Wait
 */

import { serverNow } from "../../client/clock.js";
import { byId, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { isPressing } from "../state/queue-order.js";
import { GROUP_TITLES } from "./customer-list.js";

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
  /** @type {string[]} */
  #silent = [];
  /** @type {string[]} */
  #unattended = [];
  /** @type {HTMLElement[]} the sticky heading, and those that stand in the list */
  #titles = [byId("queue-group", HTMLElement)];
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

  /** @param {string} name whether a frozen order shows its row too far down */
  isHeldBack(name) {
    return this.#heldBack.has(name);
  }

  /**
   * @param {Wait[]} waits in queue order
   * @param {{silent: string[], unattended: string[]}} running
   * @param {Map<string, unknown>} connected the customers who have not left, even briefly
   */
  show(waits, { silent, unattended }, connected) {
    this.#silent = silent.filter((name) => !unattended.includes(name));
    this.#unattended = unattended;
    const now = serverNow();
    this.#pressing = waits.filter((wait) =>
      wait.here ? connected.has(wait.conversation) : isPressing(wait, now),
    );
    this.#heldBack = this.#findHeldBack(waits);
    this.#markTab(this.#pressing.filter(({ here }) => here).length);
    this.#render();
  }

  /** @param {number} count the waiting customers who are here now */
  #markTab(count) {
    const [text = ""] = describe(count, 0, this.#silent, this.#unattended);
    byId("waiting-here", HTMLElement).hidden = text === "";
    byId("waiting-tab", HTMLElement).title = text;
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
      if (index === undefined || (wait.here && !pressing.has(wait))) continue;
      if (!pressing.has(wait)) firstOrdinary = Math.min(firstOrdinary, index);
      else if (index > firstOrdinary) held.add(wait.conversation);
    }
    return held;
  }

  #render() {
    const { headings, topIndex } = this.#list.layout;
    const { firstDepartedIndex } = this.#list;
    const queueStart = headings.find(({ group }) => group !== "running")?.index ?? 0;
    const isQueueInSight = topIndex >= queueStart || this.#list.showsIndex(queueStart);
    const missed = this.#pressing.filter(({ conversation, here }) => {
      if (this.#heldBack.has(conversation)) return true;
      const index = this.#list.indexOf(conversation) ?? -1;
      if (index < 0 && conversation === this.selected) return false;
      // Live chats that only continue below the screen are in their place.
      if (here && isQueueInSight && index > topIndex && index < firstDepartedIndex) return false;
      return !this.#list.isInView(conversation);
    });
    const live = missed.filter(({ here }) => here).length;
    const closing = missed.length - live;
    const [silent, unattended] = [this.#silent, this.#unattended].map((names) =>
      names.filter((name) => name !== this.selected && !this.#list.isInView(name)),
    );
    this.#target = missed[0]?.conversation ?? silent[0] ?? unattended[0] ?? "";
    const isBelow =
      !this.#heldBack.has(this.#target) && (this.#list.indexOf(this.#target) ?? 0) > topIndex;
    setText(
      byId("queue-signal-text", HTMLElement),
      describe(live, closing, silent, unattended).join(" · "),
    );
    this.#link.hidden = this.#target === "";
    this.#link.classList.toggle("closing", live === 0);
    this.#link.classList.toggle("below", isBelow);
    this.#renderTitles();
  }

  /** The sticky heading names the group at the top of the screen. Later ones stand in the list. */
  #renderTitles() {
    const { headings, topIndex } = this.#list.layout;
    const passed = headings.filter(({ index }) => index <= topIndex).length;
    this.#panel.classList.toggle("grouped", headings.length > 0);
    while (this.#titles.length < headings.length) {
      const title = make("p", "queue-group");
      title.setAttribute("aria-hidden", "true");
      byId("queue-heading", HTMLElement).after(title);
      this.#titles.push(title);
    }
    for (const [offset, element] of this.#titles.entries()) {
      const { group, top } = headings[passed - 1 + offset] ?? {};
      element.hidden = !group;
      setText(element, group ? t(GROUP_TITLES[group]) : "");
      if (group && offset > 0) element.style.insetBlockStart = `${top}px`;
    }
  }
}

/**
 * @param {number} live
 * @param {number} closing
 * @param {string[]} silent
 * @param {string[]} unattended
 */
function describe(live, closing, silent, unattended) {
  return [
    live && t("queue.here_count", { count: live }),
    closing && t("queue.closing_count", { count: closing }),
    silent.length && t("queue.silent_count", { count: silent.length }),
    unattended.length && t("queue.unattended_count", { count: unattended.length }),
  ].flatMap((text) => text || []);
}
