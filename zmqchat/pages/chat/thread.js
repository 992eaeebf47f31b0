/**
 * Renders the message list and manages its scroll position.
 *
 * While the thread is near its end, new messages scroll into view. Otherwise it keeps its position
 * when rows are added. A conversation opens at the end. Once the read marks have loaded, the thread
 * jumps to the first unread message, unless the user has already scrolled. For a customer, a new
 * answer scrolls no further than its start, so a tall one is read only once she has scrolled on.
 *
 * @typedef {import("./timeline.js").Row} Row
 * @typedef {import("./bubble.js").Entry} Entry
 */

import { makeBubble, updateBubble } from "./bubble.js";
import { toDateKey, formatDay } from "./days.js";
import { locateFirstLines } from "./first-lines.js";
import { linkify } from "./links.js";
import { focusNewestRow, moveTabStop, readTimeLast, stepThroughRows } from "./row-focus.js";
import { make, setText } from "../ui/dom.js";
import { KeyedList } from "../ui/keyed-list.js";
import { dateFormatter, t } from "../ui/i18n.js";
import { recordText, showsText } from "../ui/unchanged.js";

const EDGE_PX = 100; // within this distance, the thread counts as scrolled to its start or end
const formatTime = dateFormatter({ timeStyle: "short" });

export class Thread {
  #log;
  #loadOlderButton = Object.assign(make("button", "older"), { type: "button", hidden: true });
  #list = make("ol", "messages");
  #emptyNotice = make("p", "empty");
  #newestButton;
  #rows;
  #onReachedEnd;
  #onLoadOlder;
  #isPinnedToEnd = true;
  #height = 0; // the scrolling element's height at the last resize
  #isPositioned = false;
  #newestSeq = 0; // the highest seq rendered
  #readSeq = 0; // the user's read mark
  #seenSeq = 0; // the highest seq that has been visible
  /** @type {Entry[]} the other side's messages that have not been visible yet */
  #unseen = [];
  #targetKey = ""; // key of the message to scroll to
  #shouldHighlight = false; // whether to centre and highlight that message
  #mayMoveToStart = true; // until an entry is marked as the start, or the user seeks another
  #startKey = ""; // that entry's top stays in view until the user types or a message arrives
  /** @type {Entry[]} */
  #entries = [];

  /**
   * @param {object} options
   * @param {HTMLElement} options.log the scrolling element
   * @param {HTMLButtonElement} options.newest the button that jumps to the end, shown if there are
   *   unseen messages
   * @param {() => void} options.onReachedEnd called when the newest message becomes visible
   * @param {() => void} options.onLoadOlder called when the user requests older messages
   * @param {Record<string, (clientId: string) => void>} options.actions handlers for the buttons of
   *   unsent messages, by action name
   */
  constructor({ log, newest, onReachedEnd, onLoadOlder, actions }) {
    this.#log = log;
    this.#newestButton = newest;
    this.#onReachedEnd = onReachedEnd;
    this.#onLoadOlder = onLoadOlder;
    /** @type {KeyedList<Row>} */
    this.#rows = new KeyedList(this.#list, {
      getKey: (row) => row.key,
      make: makeRow,
      update: updateRow,
    });
    log.append(this.#loadOlderButton, this.#list, this.#emptyNotice);
    log.addEventListener("keydown", (event) => stepThroughRows(log, event));
    log.addEventListener("scroll", () => this.#onScroll());
    this.#loadOlderButton.addEventListener("click", () => this.#requestOlder());
    newest.addEventListener("click", ({ detail }) => this.#onNewestClick(detail === 0));
    new ResizeObserver(() => this.#onResize()).observe(log);
    addEventListener("input", () => (this.#startKey = ""));
    this.#listenForActions(actions);
  }

  /**
   * Whether the thread is scrolled to the end and visible (on phones, another pane may hide it).
   */
  get isAtEnd() {
    return this.#isPinnedToEnd && this.#targetKey === "" && this.#log.clientHeight > 0;
  }

  /** Whether the initial scroll position has been chosen, by the user or automatically. */
  get isPositioned() {
    return this.#isPositioned;
  }

  /**
   * @param {Row[]} rows
   * @param {{hasOlder: boolean, isLoaded: boolean}} conversation
   * @param {number} readSeq seq up to which the user has already read
   */
  show(rows, { hasOlder, isLoaded }, readSeq) {
    const anchor = this.#isPinnedToEnd ? null : this.#findFirstVisible();
    const top = anchor?.offsetTop ?? 0;
    setText(this.#loadOlderButton, t("chat.older"));
    setText(this.#emptyNotice, t("chat.empty"));
    this.#toggleOlderButton(hasOlder);
    this.#emptyNotice.hidden = !isLoaded || rows.length > 0;
    this.#rows.show(rows);
    moveTabStop(this.#list);
    this.#entries = rows.flatMap((row) => (row.kind === "message" ? [row.entry] : []));
    const arrived = this.#entries.filter(({ seq }) => seq > this.#newestSeq).pop();
    if (arrived) this.#startKey = this.#newestSeq && arrived.isFromDesk && !arrived.isOwn ? arrived.key : "";
    if (anchor === null) this.#followEnd();
    else this.#keepPosition(anchor, top);
    const start = this.#mayMoveToStart && this.#entries.find(({ isStart }) => isStart);
    if (start) {
      this.#mayMoveToStart = false;
      this.#startKey = start.key;
      this.initPosition(start.seq);
    }
    this.#scrollToTarget();
    this.#readSeq = readSeq;
    this.#collectUnseen();
    this.setBusy(!isLoaded);
  }

  /** @param {boolean} isBusy whether messages are loading */
  setBusy(isBusy) {
    this.#log.setAttribute("aria-busy", String(isBusy));
  }

  /**
   * Reuse the row of an unsent message now that it is stored.
   * @param {string} clientId
   * @param {number} seq
   */
  markStored(clientId, seq) {
    this.#rows.rename(clientId, String(seq));
  }

  /** Reset for another conversation. */
  clear() {
    this.#rows.show([]);
    this.#newestSeq = 0;
    this.#seenSeq = 0;
    this.#unseen = [];
    this.#entries = [];
    this.#mayMoveToStart = true;
    this.#targetKey = "";
    this.#isPositioned = false;
    this.#emptyNotice.hidden = true;
    this.#toggleOlderButton(false);
    this.scrollToEnd();
  }

  /**
   * Scroll to a row, such as a search result, and highlight it as soon as it is rendered.
   * @param {number | string} key a message's seq, or an extra row's key
   */
  seek(key) {
    this.#targetKey = String(key);
    this.#shouldHighlight = true;
    this.#mayMoveToStart = false;
    this.#isPinnedToEnd = false;
    this.#isPositioned = true;
  }

  /**
   * Choose the initial scroll position.
   * @param {number} [firstUnread] seq of the first unread message; omit to keep the position
   */
  initPosition(firstUnread) {
    this.#isPositioned = true;
    if (firstUnread === undefined) return;
    this.#targetKey = String(firstUnread);
    this.#shouldHighlight = false;
    this.#isPinnedToEnd = false;
    this.#seenSeq = firstUnread - 1;
  }

  scrollToEnd() {
    this.#startKey = "";
    this.#log.scrollTop = this.#log.scrollHeight;
    this.#isPinnedToEnd = true;
    this.#updateUnseenCount();
  }

  #followEnd() {
    const top = this.#rows.child(this.#startKey)?.offsetTop ?? -Infinity;
    if (this.#log.scrollTop > top + 1) return this.scrollToEnd(); // positions can be fractional
    this.#log.scrollTop = top;
    this.#isPinnedToEnd = this.#isNearEnd();
    this.#updateUnseenCount();
  }

  /** Scroll to the target if it is rendered and the thread is visible. */
  #scrollToTarget() {
    if (this.#targetKey === "") return;
    const card = this.#entries.find(({ seqs }) => seqs?.includes(Number(this.#targetKey)));
    const bubble = this.#rows.child(card?.key ?? this.#targetKey);
    if (bubble === undefined || this.#log.clientHeight === 0) return;
    if (this.#shouldHighlight) {
      this.#list.querySelector("[aria-current]")?.removeAttribute("aria-current");
      bubble.setAttribute("aria-current", "true");
      card?.draw?.(bubble, card); // unfolds it
    }
    const middle = (this.#log.clientHeight - bubble.offsetHeight) / 2;
    // Centre a highlighted row; otherwise leave room for the unread divider.
    const margin = this.#shouldHighlight ? Math.max(0, middle) : EDGE_PX;
    this.#log.scrollTop = bubble.offsetTop - margin;
    this.#targetKey = "";
    this.#isPinnedToEnd = this.#isNearEnd();
  }

  #onResize() {
    this.#height = this.#log.clientHeight;
    this.#scrollToTarget(); // on a phone, the thread may have been hidden until now
    this.#recountFromStart();
    if (!this.#isPinnedToEnd) return this.#updateUnseenCount();
    this.#followEnd();
    this.#onReachedEnd();
  }

  /** While a conversation opens, the message field grows, and may cover a mail that was in view. */
  #recountFromStart() {
    const start = this.#entries.find(({ key }) => key === this.#startKey);
    if (!start || this.#log.clientHeight === 0) return;
    if (this.#log.scrollTop > (this.#rows.child(start.key)?.offsetTop ?? 0) + 1) return;
    this.#seenSeq = start.seq;
    this.#collectUnseen();
  }

  #collectUnseen() {
    const entries = this.#entries;
    this.#newestSeq = entries.reduce((newest, { seq }) => Math.max(newest, seq), 0);
    const seenSeq = Math.max(this.#seenSeq, this.#readSeq);
    this.#unseen = entries.filter((entry) => entry.seq > seenSeq && !entry.isOwn && !entry.withdrawn);
    this.#updateUnseenCount();
  }

  /** Show the number of unseen messages below the viewport. */
  #updateUnseenCount() {
    const last = this.#entries[this.#entries.length - 1];
    const isMailBelow = last?.draw && this.#isBelowView(last); // near the end is not enough for it
    if (this.isAtEnd && !isMailBelow) this.#seenSeq = this.#newestSeq;
    const isSeen = (/** @type {Entry} */ entry) => entry.seq <= this.#seenSeq || !this.#isBelowView(entry);
    while (this.#unseen.length > 0 && isSeen(this.#unseen[0])) {
      this.#seenSeq = Math.max(this.#seenSeq, this.#unseen[0].seq);
      this.#unseen.shift();
    }
    const count = this.#unseen.length;
    this.#newestButton.hidden = count === 0;
    setText(this.#newestButton, count === 0 ? "" : t("chat.newer", { count }));
  }

  /** @param {Entry} entry */
  #isBelowView({ key, draw }) {
    const row = this.#rows.child(key);
    const { scrollTop, clientHeight } = this.#log;
    if ((row?.offsetTop ?? 0) >= scrollTop + clientHeight) return true;
    return Boolean(row && draw && locateFirstLines(row, this.#log).includes("below"));
  }

  /** @param {boolean} isByKey after a tap, a focused row would show its toolbar */
  #onNewestClick(isByKey) {
    this.scrollToEnd();
    if (isByKey) focusNewestRow(this.#log);
    else this.#log.focus({ preventScroll: true });
    this.#onReachedEnd();
  }

  /**
   * @param {HTMLElement} bubble
   * @param {number} top its previous offset
   */
  #keepPosition(bubble, top) {
    if (bubble.isConnected) this.#log.scrollTop += bubble.offsetTop - top;
    this.#isPinnedToEnd = this.#isNearEnd();
  }

  #onScroll() {
    if (this.#log.clientHeight !== this.#height) return; // caused by a resize; see `#onResize`
    const wasPinnedToEnd = this.#isPinnedToEnd;
    this.#isPinnedToEnd = this.#isNearEnd();
    this.#updateUnseenCount();
    if (this.#isPinnedToEnd) {
      if (!wasPinnedToEnd) this.#onReachedEnd();
      return;
    }
    this.#isPositioned = true;
    if (this.#log.scrollTop <= EDGE_PX && !this.#loadOlderButton.hidden) this.#requestOlder();
  }

  #isNearEnd() {
    const { scrollTop, scrollHeight, clientHeight } = this.#log;
    return scrollHeight - clientHeight - scrollTop <= EDGE_PX;
  }

  #requestOlder() {
    this.setBusy(true);
    this.#isPinnedToEnd = false;
    this.#onLoadOlder();
  }

  /** @param {boolean} hasOlder */
  #toggleOlderButton(hasOlder) {
    const hasFocus = document.activeElement === this.#loadOlderButton;
    this.#loadOlderButton.hidden = !hasOlder;
    if (hasFocus && !hasOlder) this.#log.focus({ preventScroll: true });
  }

  /** @returns {HTMLElement | null} */
  #findFirstVisible() {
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
      // Expanding a long message changes the scroll height.
      if (clicked.dataset.action === "more") this.#onScroll();
    });
  }
}

/** @param {Row} row */
function makeRow(row) {
  if (row.kind === "message") return row.entry.draw ? make("li") : makeBubble(row.entry);
  if (row.kind === "day") return make("li", "day", make("time"));
  if (row.kind === "extra") return make("li", "aside", make("span", "title"), make("bdi", "text"));
  return make("li", "new");
}

/**
 * @param {HTMLElement} item
 * @param {Row} row
 */
function updateRow(item, row) {
  if (row.kind === "message") {
    (row.entry.draw ?? updateBubble)(item, row.entry, row.isGrouped);
    row.entry.decorate?.(item);
  } else if (row.kind === "extra") showExtraRow(item, row.extra);
  else if (row.kind === "day") showDay(/** @type {HTMLTimeElement} */ (item.firstChild), row.date);
  else setText(item, t("chat.new"));
}

/**
 * @param {HTMLElement} item
 * @param {import("./timeline.js").ExtraRow} extra
 */
function showExtraRow(item, { key, kind, author, title, text, date, decorate }) {
  const [heading, body] = /** @type {HTMLElement[]} */ ([...item.children]);
  item.dataset.key = key;
  item.dataset.kind = kind;
  const time = title === "" ? "" : ` · ${formatTime(date)}`;
  const name = author ? `${author} ` : "";
  if (!showsText(heading, name + title + time)) {
    const timeLabel = make("span", "", time);
    heading.replaceChildren(...(author ? [make("bdi", "", author), " "] : []), ...(title ? [title, timeLabel] : []));
    if (title) readTimeLast(item, timeLabel);
    recordText(heading);
  }
  if (!showsText(body, text)) {
    body.replaceChildren(...(kind === "note" ? linkify(text) : [text]));
    recordText(body);
  }
  decorate?.(item);
}

/**
 * @param {HTMLTimeElement} element
 * @param {Date} date
 */
function showDay(element, date) {
  element.dateTime = toDateKey(date);
  setText(element, formatDay(date));
}
