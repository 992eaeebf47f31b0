/**
 * Renders the message list and manages its scroll position.
 *
 * Near the end, the thread follows the newest message. Elsewhere it keeps its position when rows
 * are added above or below. A conversation opens at the end and jumps to the first unread message
 * once that is known, unless the user has already scrolled.
 *
 * @typedef {import("./timeline.js").Row} Row
 * @typedef {import("./bubble.js").Entry} Entry
 */

import { makeBubble, updateBubble } from "./bubble.js";
import { dayOf, formatDay } from "./days.js";
import { make, setText } from "../ui/dom.js";
import { KeyedList } from "../ui/keyed-list.js";
import { dateFormatter, t } from "../i18n.js";

const NEAR_PX = 100;
const timeOfDay = dateFormatter({ timeStyle: "short" });

export class Thread {
  #log;
  #older = button("older");
  #list = make("ol", "messages");
  #empty = make("p", "empty");
  #newest;
  #rows;
  #onRead;
  #onOlder;
  #following = true;
  #height = 0; // the log's height at the last resize
  #isPositioned = false;
  #newestSeq = 0; // the highest seq rendered
  #seen = 0; // the highest seq that has been visible
  /** @type {Entry[]} the other side's messages that have not been visible yet */
  #unseen = [];
  #target = ""; // key of the message to scroll to
  #isHit = false; // whether that message is a search result

  /**
   * @param {object} options
   * @param {HTMLElement} options.log the scrolling element
   * @param {HTMLButtonElement} options.newest shown while there are unseen messages below
   * @param {() => void} options.onRead the newest message became visible
   * @param {() => void} options.onOlder the user requested older messages
   * @param {Record<string, (clientId: string) => void>} options.actions handlers for the buttons of
   *   unsent messages, by action name
   */
  constructor({ log, newest, onRead, onOlder, actions }) {
    this.#log = log;
    this.#newest = newest;
    this.#onRead = onRead;
    this.#onOlder = onOlder;
    /** @type {KeyedList<Row>} */
    this.#rows = new KeyedList(this.#list, {
      keyOf: (row) => row.key,
      make: makeRow,
      update: updateRow,
    });
    log.append(this.#older, this.#list, this.#empty);
    log.addEventListener("scroll", () => this.#scrolled());
    this.#older.addEventListener("click", () => this.#requestOlder());
    newest.addEventListener("click", () => this.#goToEnd());
    new ResizeObserver(() => this.#resized()).observe(log);
    this.#listenForActions(actions);
  }

  /** Whether the thread is scrolled to the end and visible (on phones, the lists may hide it). */
  get atEnd() {
    return this.#following && this.#target === "" && this.#log.clientHeight > 0;
  }

  /** Whether the initial scroll position has been chosen, by the user or automatically. */
  get isPositioned() {
    return this.#isPositioned;
  }

  /**
   * @param {Row[]} rows
   * @param {{hasOlder: boolean, loaded: boolean}} conversation
   * @param {number} readUpTo seq up to which the user has already read
   */
  show(rows, { hasOlder, loaded }, readUpTo) {
    const anchor = this.#following ? null : this.#firstVisible();
    const top = anchor?.offsetTop ?? 0;
    setText(this.#older, t("chat.older"));
    setText(this.#empty, t("chat.empty"));
    this.#showOlder(hasOlder);
    this.#empty.hidden = !loaded || rows.length > 0;
    this.#rows.show(rows);
    if (anchor === null) this.toEnd();
    else this.#keepPosition(anchor, top);
    this.#scrollToTarget();
    this.#findUnseen(rows, readUpTo);
    this.#log.setAttribute("aria-busy", String(!loaded));
  }

  /**
   * Reuse the row of an unsent message now that it is stored.
   * @param {string} clientId
   * @param {number} seq
   */
  stored(clientId, seq) {
    this.#rows.rename(clientId, String(seq));
  }

  /** Reset for another conversation. */
  clear() {
    this.#rows.show([]);
    this.#newestSeq = 0;
    this.#seen = 0;
    this.#unseen = [];
    this.#target = "";
    this.#isPositioned = false;
    this.#empty.hidden = true;
    this.#showOlder(false);
    this.toEnd();
  }

  /**
   * Scroll to a search result as soon as it is rendered.
   * @param {number} seq
   */
  seek(seq) {
    this.#target = String(seq);
    this.#isHit = true;
    this.#following = false;
    this.#isPositioned = true;
  }

  /**
   * Choose the initial scroll position.
   * @param {number} [firstNew] seq of the first unread message; omit to keep the position
   */
  initPosition(firstNew) {
    this.#isPositioned = true;
    if (firstNew === undefined) return;
    this.#target = String(firstNew);
    this.#isHit = false;
    this.#following = false;
    this.#seen = firstNew - 1;
  }

  toEnd() {
    this.#log.scrollTop = this.#log.scrollHeight;
    this.#following = true;
    this.#showUnseen();
  }

  /** Scroll to the target if it is rendered and the thread is visible. */
  #scrollToTarget() {
    const bubble = this.#rows.child(this.#target);
    if (bubble === undefined || this.#log.clientHeight === 0) return;
    const middle = (this.#log.clientHeight - bubble.offsetHeight) / 2;
    const above = this.#isHit ? Math.max(0, middle) : NEAR_PX; // room for the unread divider
    this.#log.scrollTop = bubble.offsetTop - above;
    this.#target = "";
    this.#following = this.#isNearEnd();
    if (!this.#isHit) return;
    this.#list.querySelector("[aria-current]")?.removeAttribute("aria-current");
    bubble.setAttribute("aria-current", "true");
  }

  #resized() {
    this.#height = this.#log.clientHeight;
    this.#scrollToTarget(); // on a phone, the thread may have been hidden until now
    if (!this.#following) return this.#showUnseen();
    this.toEnd();
    this.#onRead();
  }

  /**
   * @param {Row[]} rows
   * @param {number} readUpTo
   */
  #findUnseen(rows, readUpTo) {
    const entries = rows.flatMap((row) => (row.kind === "message" ? [row.entry] : []));
    this.#newestSeq = entries.reduce((newest, { seq }) => Math.max(newest, seq), 0);
    const seen = Math.max(this.#seen, readUpTo);
    this.#unseen = entries.filter(({ seq, own }) => seq > seen && !own);
    this.#showUnseen();
  }

  /** Show the number of unseen messages below the viewport. */
  #showUnseen() {
    if (this.atEnd) this.#seen = this.#newestSeq;
    const { scrollTop, clientHeight } = this.#log;
    const isSeen = (/** @type {Entry} */ { key, seq }) =>
      seq <= this.#seen || (this.#rows.child(key)?.offsetTop ?? 0) < scrollTop + clientHeight;
    while (this.#unseen.length > 0 && isSeen(this.#unseen[0])) {
      this.#seen = Math.max(this.#seen, this.#unseen[0].seq);
      this.#unseen.shift();
    }
    const count = this.#unseen.length;
    this.#newest.hidden = count === 0;
    setText(this.#newest, count === 0 ? "" : t("chat.newer", { count }));
  }

  #goToEnd() {
    this.toEnd();
    this.#log.focus({ preventScroll: true });
    this.#onRead();
  }

  /**
   * @param {HTMLElement} bubble
   * @param {number} top its previous offset
   */
  #keepPosition(bubble, top) {
    if (bubble.isConnected) this.#log.scrollTop += bubble.offsetTop - top;
    this.#following = this.#isNearEnd();
  }

  #scrolled() {
    if (this.#log.clientHeight !== this.#height) return; // caused by a resize; see `#resized`
    const wasFollowing = this.#following;
    this.#following = this.#isNearEnd();
    this.#showUnseen();
    if (this.#following) {
      if (!wasFollowing) this.#onRead();
      return;
    }
    this.#isPositioned = true;
    if (this.#log.scrollTop <= NEAR_PX && !this.#older.hidden) this.#requestOlder();
  }

  #isNearEnd() {
    const { scrollTop, scrollHeight, clientHeight } = this.#log;
    return scrollHeight - clientHeight - scrollTop <= NEAR_PX;
  }

  #requestOlder() {
    // Keep screen readers from announcing the old messages.
    this.#log.setAttribute("aria-busy", "true");
    this.#following = false;
    this.#onOlder();
  }

  /** @param {boolean} hasOlder */
  #showOlder(hasOlder) {
    const focused = document.activeElement === this.#older;
    this.#older.hidden = !hasOlder;
    if (focused && !hasOlder) this.#log.focus({ preventScroll: true });
  }

  /** @returns {HTMLElement | null} */
  #firstVisible() {
    const top = this.#log.scrollTop;
    // Skip day headings, which move when older messages are prepended.
    for (const child of this.#list.querySelectorAll(".message")) {
      const bubble = /** @type {HTMLElement} */ (child);
      if (bubble.offsetTop + bubble.offsetHeight > top) return bubble;
    }
    return null;
  }

  /** @param {Record<string, (clientId: string) => void>} actions */
  #listenForActions(actions) {
    this.#list.addEventListener("click", (event) => {
      const clicked = /** @type {HTMLElement} */ (event.target);
      const bubble = clicked.closest("li");
      actions[clicked.dataset.action ?? ""]?.(bubble?.dataset.clientId ?? "");
      if (clicked.dataset.action === "more") this.#scrolled(); // expanding moved the end down
    });
  }
}

/** @param {Row} row */
function makeRow(row) {
  if (row.kind === "message") return makeBubble(row.entry);
  if (row.kind === "day") return make("li", "day", make("time"));
  if (row.kind === "extra") return make("li", "aside", make("span", "title"), make("bdi", "text"));
  return make("li", "new");
}

/**
 * @param {HTMLElement} item
 * @param {Row} row
 */
function updateRow(item, row) {
  if (row.kind === "message") updateBubble(item, row.entry, row.continued);
  else if (row.kind === "extra") showExtraRow(item, row.extra);
  else if (row.kind === "day") showDay(/** @type {HTMLTimeElement} */ (item.firstChild), row.date);
  else setText(item, t("chat.new"));
}

/**
 * @param {HTMLElement} item
 * @param {import("./timeline.js").ExtraRow} extra
 */
function showExtraRow(item, { kind, title, text, date }) {
  const [heading, body] = /** @type {HTMLElement[]} */ ([...item.children]);
  item.dataset.kind = kind;
  setText(heading, title === "" ? "" : `${title} · ${timeOfDay(date)}`);
  setText(body, text);
}

/**
 * @param {HTMLTimeElement} element
 * @param {Date} date
 */
function showDay(element, date) {
  element.dateTime = dayOf(date);
  setText(element, formatDay(date));
}

/** @param {string} className */
function button(className) {
  const element = make("button", className);
  element.type = "button";
  element.hidden = true;
  return element;
}
