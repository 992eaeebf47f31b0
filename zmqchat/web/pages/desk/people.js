/**
 * A list of people to choose from: who they are and whether they are online, what was said last and
 * when, and how much of it is unread.
 *
 * @typedef {object} Person
 * @property {string} name of the account
 * @property {string} shownName
 * @property {boolean} isShared whether somebody else has the same name
 * @property {"online" | "unknown" | "offline"} presence
 * @property {number} unread
 * @property {boolean} selected
 * @property {string} line what was said last
 * @property {boolean} isFile whether a file came with it
 * @property {string} time of it, ISO 8601, "" for none
 * @property {string} waitingSince ISO 8601, "" if they wait for no answer
 * @property {boolean} isDone
 * @property {boolean} isUrgent
 * @property {string} whose this conversation is, or who looks at it, in words, "" for nobody
 * @property {string} from name of the colleague who assigned it to this agent or mentioned them
 *   there, "" once the agent has opened it
 * @property {boolean} hasDraft whether an answer was begun
 * @property {string} doing who types there just now, in words
 */

import { showMoment, waited } from "./relative-time.js";
import { makeFileSign, updateFileSign } from "../chat/attachment.js";
import { make, setText } from "../ui/dom.js";
import { makeFace, updateFace } from "../ui/avatar.js";
import { RollingList } from "./virtual-list.js";
import { SteadyOrder } from "./stable-order.js";
import { say } from "../i18n.js";

const MOST_COUNTED = 99;
const LONG_WAIT_MS = 10 * 60_000; // what nobody should have to wait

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
   * @param {() => void} parts.onMore more of them are wanted
   * @param {() => void} parts.onFree the list may be put in order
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
   * @param {string} how.foot said below them
   * @param {boolean} how.hasMore whether there are more than these
   */
  show(names, { selected, foot, hasMore }) {
    const shown = this.#order.of(names);
    this.#rolling.show(shown, selected);
    const isEmptySoon = names.length === 0 && shown.length > 0; // what is said then is not true yet
    setText(this.#foot, isEmptySoon ? "" : foot);
    setText(this.#more, say("people.more"));
    this.#more.hidden = !hasMore;
  }

  /** @param {string} name of whom to bring into sight */
  reveal(name) {
    this.#rolling.reveal(name);
  }

  /** Whoever is shown need not stay, whatever points at them. */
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
