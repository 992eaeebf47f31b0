/**
 * A selectable list of customers with name, presence, latest message and unread count.
 *
 * @typedef {object} Person
 * @property {string} name of the account
 * @property {string} shownName
 * @property {boolean} isShared whether another customer has the same display name
 * @property {"online" | "unknown" | "offline"} presence
 * @property {number} unread
 * @property {boolean} selected
 * @property {string} line preview of the latest message
 * @property {boolean} isFile whether it has an attachment
 * @property {string} time of that message, ISO 8601, "" for none
 * @property {string} waitingSince ISO 8601, "" if not waiting
 * @property {boolean} isDone
 * @property {boolean} isUrgent
 * @property {string} whose label for the assignee or the viewing colleagues, "" for none
 * @property {string} from name of the colleague who assigned it to this agent or mentioned them
 *   there, "" once the agent has opened it
 * @property {boolean} hasDraft whether a reply is drafted
 * @property {string} doing text of the typing indicator
 */

import { showMoment, waited } from "./relative-time.js";
import { makeFileSign, updateFileSign } from "../chat/attachment.js";
import { make, setText } from "../ui/dom.js";
import { makeFace, updateFace } from "../ui/avatar.js";
import { RollingList } from "./virtual-list.js";
import { SteadyOrder } from "./stable-order.js";
import { say } from "../i18n.js";

const MOST_COUNTED = 99;
const LONG_WAIT_MS = 10 * 60_000; // longer waits are highlighted

export class PeopleList {
  #rolling;
  #order;
  #foot = make("p", "empty");
  #more = make("button", "more");

  /**
   * @param {HTMLElement} panel
   * @param {object} parts
   * @param {(name: string) => Person} parts.personOf
   * @param {(name: string, byPointer: boolean) => void} parts.onSelect
   * @param {() => void} parts.onMore loads more rows
   * @param {() => void} parts.onFree called when rows may be reordered again
   */
  constructor(panel, { personOf, onSelect, onMore, onFree }) {
    const list = make("ul", "people");
    this.#more.type = "button";
    panel.append(list, this.#foot, this.#more);
    this.#order = new SteadyOrder(panel, onFree);
    this.#rolling = new RollingList(panel, list, {
      make: makeRow,
      update: (item, name) => updateRow(item, personOf(name)),
    });
    this.#more.addEventListener("click", onMore);
    list.addEventListener("click", (event) => {
      const row = /** @type {HTMLElement} */ (event.target).closest("button");
      if (row?.dataset.name !== undefined) onSelect(row.dataset.name, event.detail > 0);
    });
  }

  /**
   * @param {string[]} names in order
   * @param {object} how
   * @param {string | null} how.selected
   * @param {string} how.foot text below the rows
   * @param {boolean} how.hasMore whether there are more than these
   */
  show(names, { selected, foot, hasMore }) {
    const shown = this.#order.of(names);
    this.#rolling.show(shown, selected);
    const isEmptySoon = names.length === 0 && shown.length > 0; // frozen rows are still visible
    setText(this.#foot, isEmptySoon ? "" : foot);
    setText(this.#more, say("people.more"));
    this.#more.hidden = !hasMore;
  }

  /** @param {string} name account to scroll into view */
  reveal(name) {
    this.#rolling.reveal(name);
  }

  /** Release the frozen row order, even under the pointer. */
  reset() {
    this.#order.reset();
  }

  focus() {
    this.#rolling.focus();
  }
}

function makeRow() {
  const who = make("span", "who", make("bdi", "name"), make("bdi", "account"));
  const unread = make("span", "unread", make("span", "number"), make("span", "unseen"));
  const row = make(
    "button",
    "person",
    make("span", "face", makeFace(), make("span", "presence")),
    make("span", "first", who, make("time", "when")),
    make("span", "second", makeFileSign(), make("bdi", "line"), make("bdi", "tag"), unread),
  );
  row.type = "button";
  return make("li", "", row);
}

/** @type {Readonly<Record<Person["presence"], import("../i18n.js").Key | null>>} */
const PRESENCE_WORDS = Object.freeze({
  online: "presence.online",
  unknown: "presence.unknown",
  offline: null,
});

/**
 * @param {HTMLElement} item
 * @param {Person} person
 */
function updateRow(item, person) {
  const row = /** @type {HTMLElement} */ (item.firstElementChild);
  const [face, first, second] = /** @type {HTMLElement[]} */ ([...row.children]);
  row.dataset.name = person.name;
  row.dataset.presence = person.presence;
  row.dataset.unread = String(person.unread > 0 || Boolean(person.from));
  row.setAttribute("aria-current", String(person.selected));
  updateMarks(face, person);
  updateFirst(first, person);
  updateSecond(second, person);
}

/**
 * @param {HTMLElement} face
 * @param {Person} person
 */
function updateMarks(face, { name, shownName, presence }) {
  const [avatar, mark] = /** @type {HTMLElement[]} */ ([...face.children]);
  const words = PRESENCE_WORDS[presence];
  updateFace(avatar, { account: name, shownName });
  setText(mark, words === null ? "" : say(words));
}

/**
 * @param {HTMLElement} line
 * @param {Person} person
 */
function updateFirst(line, { name, shownName, isShared, time, waitingSince }) {
  const [who, when] = /** @type {HTMLElement[]} */ ([...line.children]);
  const [shown, account] = /** @type {HTMLElement[]} */ ([...who.children]);
  setText(shown, shownName);
  setText(account, isShared ? name : "");
  const waitsMs = waitingSince === "" ? 0 : Date.now() - new Date(waitingSince).getTime();
  when.dataset.waits = waitsMs > LONG_WAIT_MS ? "long" : waitingSince === "" ? "" : "yes";
  const shownTime = /** @type {HTMLTimeElement} */ (when);
  if (waitingSince === "") showMoment(shownTime, time);
  else showMoment(shownTime, waitingSince, waited);
}

/** @param {Person} person */
function tagWords({ isUrgent, from, hasDraft, isDone, whose }) {
  const own = hasDraft ? say("people.draft") : isDone ? say("people.done") : whose;
  const state = from ? say("people.from", { name: from }) : own;
  return [isUrgent ? say("case.urgent") : "", state].filter(Boolean).join(" · ");
}

/**
 * @param {HTMLElement} line
 * @param {Person} person
 */
function updateSecond(line, person) {
  const { line: said, isFile, doing, unread } = person;
  const [sign, text, tag, mark] = /** @type {HTMLElement[]} */ ([...line.children]);
  const [number, words] = /** @type {HTMLElement[]} */ ([...mark.children]);
  updateFileSign(sign, isFile && doing === "");
  setText(text, doing || said);
  setText(tag, tagWords(person));
  tag.classList.toggle("urgent", person.isUrgent);
  tag.classList.toggle("from", Boolean(person.from));
  text.classList.toggle("doing", doing !== "");
  mark.hidden = unread === 0;
  setText(number, unread > MOST_COUNTED ? `${MOST_COUNTED}+` : String(unread));
  setText(words, unread > 0 ? ` ${say("presence.unread")}` : "");
}
