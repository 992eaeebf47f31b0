/**
 * The rows on the screen, and where they are scrolled to.
 *
 * The rule: near the end the thread follows the newest message; elsewhere it holds still, whatever
 * is put before or after what is being read. A conversation begins at the end, and moves to what is
 * new as soon as that is known, unless the person has moved it meanwhile.
 *
 * @typedef {import("./timeline.js").Row} Row
 * @typedef {import("./bubble.js").Entry} Entry
 */

import { makeBubble, updateBubble } from "./bubble.js";
import { dayOf, dayWords } from "./days.js";
import { make, setText } from "../ui/dom.js";
import { KeyedChildren } from "../ui/keyed-list.js";
import { formatted, say } from "../i18n.js";

const NEAR_PX = 100;
const timeOfDay = formatted({ timeStyle: "short" });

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
  #height = 0; // of the log, when its place was last settled
  #hasBegun = false; // whether it is settled what is seen first
  #newestSeq = 0; // of what is shown
  #seen = 0; // the newest that was in sight
  /** @type {Entry[]} what the other side wrote, and was not in sight yet */
  #unseen = [];
  #sought = ""; // key of a message to be brought into sight
  #isHit = false; // whether that one was searched for

  /**
   * @param {object} parts
   * @param {HTMLElement} parts.log the scrolling element
   * @param {HTMLButtonElement} parts.newest shown while newer messages stand below
   * @param {() => void} parts.onRead the newest message came into sight
   * @param {() => void} parts.onOlder older messages are wanted
   * @param {Record<string, (clientId: string) => void>} parts.actions what a person can do about
   *   a message that is not stored, by its name
   */
  constructor({ log, newest, onRead, onOlder, actions }) {
    this.#log = log;
    this.#newest = newest;
    this.#onRead = onRead;
    this.#onOlder = onOlder;
    /** @type {KeyedChildren<Row>} */
    this.#rows = new KeyedChildren(this.#list, {
      keyOf: (row) => row.key,
      make: makeRow,
      update: updateRow,
    });
    log.append(this.#older, this.#list, this.#empty);
    log.addEventListener("scroll", () => this.#scrolled());
    this.#older.addEventListener("click", () => this.#askForOlder());
    newest.addEventListener("click", () => this.#goToEnd());
    new ResizeObserver(() => this.#resized()).observe(log);
    this.#listenForActions(actions);
  }

  /** Whether the newest message is in sight, and stays there; a phone may show the lists instead. */
  get atEnd() {
    return this.#following && this.#sought === "" && this.#log.clientHeight > 0;
  }

  /** Whether the person, or what is new, has told what is seen first. */
  get hasBegun() {
    return this.#hasBegun;
  }

  /**
   * @param {Row[]} rows
   * @param {{hasOlder: boolean, loaded: boolean}} conversation
   * @param {number} known seq up to which nothing is new to the person
   */
  show(rows, { hasOlder, loaded }, known) {
    const held = this.#following ? null : this.#firstInSight();
    const top = held?.offsetTop ?? 0;
    setText(this.#older, say("chat.older"));
    setText(this.#empty, say("chat.empty"));
    this.#showOlder(hasOlder);
    this.#empty.hidden = !loaded || rows.length > 0;
    this.#rows.show(rows);
    if (held === null) this.toEnd();
    else this.#hold(held, top);
    this.#reach();
    this.#findUnseen(rows, known);
    this.#log.setAttribute("aria-busy", String(!loaded));
  }

  /**
   * A message that was shown as unsent is shown as stored from now on, in the same place.
   * @param {string} clientId
   * @param {number} seq
   */
  stored(clientId, seq) {
    this.#rows.rename(clientId, String(seq));
  }

  /** Make place for another conversation. */
  clear() {
    this.#rows.show([]);
    this.#newestSeq = 0;
    this.#seen = 0;
    this.#unseen = [];
    this.#sought = "";
    this.#hasBegun = false;
    this.#empty.hidden = true;
    this.#showOlder(false);
    this.toEnd();
  }

  /**
   * Bring a message that was searched for into sight, now or as soon as it is there.
   * @param {number} seq
   */
  seek(seq) {
    this.#sought = String(seq);
    this.#isHit = true;
    this.#following = false;
    this.#hasBegun = true;
  }

  /**
   * Settle what is seen first.
   * @param {number} [firstNew] seq of the first message that is new; without one it stays as it is
   */
  begin(firstNew) {
    this.#hasBegun = true;
    if (firstNew === undefined) return;
    this.#sought = String(firstNew);
    this.#isHit = false;
    this.#following = false;
    this.#seen = firstNew - 1;
  }

  toEnd() {
    this.#log.scrollTop = this.#log.scrollHeight;
    this.#following = true;
    this.#showUnseen();
  }

  /** Bring what is sought into sight, once it is there and can be seen. */
  #reach() {
    const bubble = this.#rows.child(this.#sought);
    if (bubble === undefined || this.#log.clientHeight === 0) return;
    const middle = (this.#log.clientHeight - bubble.offsetHeight) / 2;
    const above = this.#isHit ? Math.max(0, middle) : NEAR_PX; // room for the line before what is new
    this.#log.scrollTop = bubble.offsetTop - above;
    this.#sought = "";
    this.#following = this.#isNearEnd();
    if (!this.#isHit) return;
    this.#list.querySelector("[aria-current]")?.removeAttribute("aria-current");
    bubble.setAttribute("aria-current", "true");
  }

  #resized() {
    this.#height = this.#log.clientHeight;
    this.#reach(); // a phone may have shown the lists in its place
    if (!this.#following) return this.#showUnseen();
    this.toEnd();
    this.#onRead();
  }

  /**
   * @param {Row[]} rows
   * @param {number} known
   */
  #findUnseen(rows, known) {
    const entries = rows.flatMap((row) => (row.kind === "message" ? [row.entry] : []));
    this.#newestSeq = entries.reduce((newest, { seq }) => Math.max(newest, seq), 0);
    const seen = Math.max(this.#seen, known);
    this.#unseen = entries.filter(({ seq, own }) => seq > seen && !own);
    this.#showUnseen();
  }

  /** Tell how many new messages stand below what is in sight, and was until now. */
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
    setText(this.#newest, count === 0 ? "" : say("chat.newer", { count }));
  }

  #goToEnd() {
    this.toEnd();
    this.#log.focus({ preventScroll: true });
    this.#onRead();
  }

  /**
   * @param {HTMLElement} bubble
   * @param {number} top where it stood before
   */
  #hold(bubble, top) {
    if (bubble.isConnected) this.#log.scrollTop += bubble.offsetTop - top;
    this.#following = this.#isNearEnd();
  }

  #scrolled() {
    if (this.#log.clientHeight !== this.#height) return; // the browser did it; `#resized` comes next
    const wasFollowing = this.#following;
    this.#following = this.#isNearEnd();
    this.#showUnseen();
    if (this.#following) {
      if (!wasFollowing) this.#onRead();
      return;
    }
    this.#hasBegun = true;
    if (this.#log.scrollTop <= NEAR_PX && !this.#older.hidden) this.#askForOlder();
  }

  #isNearEnd() {
    const { scrollTop, scrollHeight, clientHeight } = this.#log;
    return scrollHeight - clientHeight - scrollTop <= NEAR_PX;
  }

  #askForOlder() {
    // What is put above is old: nobody wants it read out.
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
  #firstInSight() {
    const top = this.#log.scrollTop;
    // Days move up when older messages come above them.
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
      if (clicked.dataset.action === "more") this.#scrolled(); // the end is further down now
    });
  }
}

/** @param {Row} row */
function makeRow(row) {
  if (row.kind === "message") return makeBubble(row.entry);
  if (row.kind === "day") return make("li", "day", make("time"));
  if (row.kind === "aside") return make("li", "aside", make("span", "title"), make("bdi", "text"));
  return make("li", "new");
}

/**
 * @param {HTMLElement} item
 * @param {Row} row
 */
function updateRow(item, row) {
  if (row.kind === "message") updateBubble(item, row.entry, row.continued);
  else if (row.kind === "aside") showAside(item, row.aside);
  else if (row.kind === "day") showDay(/** @type {HTMLTimeElement} */ (item.firstChild), row.moment);
  else setText(item, say("chat.new"));
}

/**
 * @param {HTMLElement} item
 * @param {import("./timeline.js").Aside} aside
 */
function showAside(item, { kind, title, text, moment }) {
  const [heading, words] = /** @type {HTMLElement[]} */ ([...item.children]);
  item.dataset.kind = kind;
  setText(heading, title === "" ? "" : `${title} · ${timeOfDay(moment)}`);
  setText(words, text);
}

/**
 * @param {HTMLTimeElement} element
 * @param {Date} moment
 */
function showDay(element, moment) {
  element.dateTime = dayOf(moment);
  setText(element, dayWords(moment));
}

/** @param {string} className */
function button(className) {
  const element = make("button", className);
  element.type = "button";
  element.hidden = true;
  return element;
}
