/**
 * A selectable list of customers with name, presence, latest message and unread count.
 *
 * @typedef {object} Person
 * @property {string} name the customer's account
 * @property {string} displayName
 * @property {boolean} hasDuplicateName whether another customer has the same display name
 * @property {"online" | "unknown" | "offline"} presence
 * @property {number} unread
 * @property {boolean} selected
 * @property {string} line preview of the latest message
 * @property {boolean} isFile whether the latest message has an attachment
 * @property {string} time ISO 8601 timestamp of the latest message; "" if there is none
 * @property {string} waitingSince ISO 8601, "" if not waiting
 * @property {boolean} isDone
 * @property {boolean} isUrgent
 * @property {string} assignee label for the assignee or the viewing colleagues, "" for none
 * @property {string} teamName "" if the conversation has no team
 * @property {string} from name of the colleague who assigned or mentioned this agent; "" once the
 *   agent has opened the conversation
 * @property {boolean} hasDraft whether a reply is drafted
 * @property {string} typingLabel text of the typing indicator
 */

import { showTime, formatWaitTime } from "./relative-time.js";
import { makeFileMarker, updateFileMarker } from "../chat/attachment.js";
import { make, setText } from "../ui/dom.js";
import { makeAvatar, updateAvatar } from "../ui/avatar.js";
import { VirtualList } from "./virtual-list.js";
import { StableOrder } from "./stable-order.js";
import { t } from "../i18n.js";

const MAX_BADGE_COUNT = 99;
const LONG_WAIT_MS = 10 * 60_000; // longer waits are highlighted

export class PeopleList {
  #list;
  #order;
  #footer = make("p", "empty");
  #moreButton = make("button", "more");

  /**
   * @param {HTMLElement} panel
   * @param {object} options
   * @param {(name: string) => Person} options.getPerson
   * @param {(name: string, byPointer: boolean) => void} options.onSelect
   * @param {() => void} options.onMore loads more rows
   * @param {() => void} options.onRelease called when rows may be reordered again
   */
  constructor(panel, { getPerson, onSelect, onMore, onRelease }) {
    const list = make("ul", "people");
    this.#moreButton.type = "button";
    panel.append(list, this.#footer, this.#moreButton);
    this.#order = new StableOrder(panel, onRelease);
    this.#list = new VirtualList(panel, list, {
      make: makeRow,
      update: (item, name) => updateRow(item, getPerson(name)),
    });
    this.#moreButton.addEventListener("click", onMore);
    list.addEventListener("click", (event) => {
      const row = /** @type {HTMLElement} */ (event.target).closest("button");
      if (row?.dataset.name !== undefined) onSelect(row.dataset.name, event.detail > 0);
    });
  }

  /**
   * @param {string[]} names account names in display order
   * @param {object} options
   * @param {string | null} options.selected
   * @param {string} options.footer text below the rows
   * @param {boolean} options.hasMore whether more rows can be loaded
   */
  show(names, { selected, footer, hasMore }) {
    const shown = this.#order.arrange(names);
    this.#list.show(shown, selected);
    const hasFrozenRows = names.length === 0 && shown.length > 0; // frozen rows are still visible
    setText(this.#footer, hasFrozenRows ? "" : footer);
    setText(this.#moreButton, t("people.more"));
    this.#moreButton.hidden = !hasMore;
  }

  /** @param {string} name account to scroll into view */
  reveal(name) {
    this.#list.reveal(name);
  }

  /** Release the frozen row order, even under the pointer. */
  reset() {
    this.#order.reset();
  }

  focus() {
    this.#list.focus();
  }
}

function makeRow() {
  const nameBlock = make("span", "who", make("bdi", "name"), make("bdi", "account"));
  nameBlock.append(make("bdi", "team-name"));
  const unread = make("span", "unread", make("span", "number"), make("span", "unseen"));
  const row = make(
    "button",
    "person",
    make("span", "face", makeAvatar(), make("span", "presence")),
    make("span", "first", nameBlock, make("time", "when")),
    make("span", "second", makeFileMarker(), make("bdi", "line"), make("bdi", "tag"), unread),
  );
  row.type = "button";
  return make("li", "", row);
}

/** @type {Readonly<Record<Person["presence"], import("../i18n.js").Key | null>>} */
const PRESENCE_KEYS = Object.freeze({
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
  const [portrait, first, second] = /** @type {HTMLElement[]} */ ([...row.children]);
  row.dataset.name = person.name;
  row.dataset.presence = person.presence;
  row.dataset.unread = String(person.unread > 0 || Boolean(person.from));
  row.setAttribute("aria-current", String(person.selected));
  updatePresence(portrait, person);
  updateFirstLine(first, person);
  updateSecondLine(second, person);
}

/**
 * @param {HTMLElement} portrait
 * @param {Person} person
 */
function updatePresence(portrait, { name, displayName, presence }) {
  const [avatar, mark] = /** @type {HTMLElement[]} */ ([...portrait.children]);
  const label = PRESENCE_KEYS[presence];
  updateAvatar(avatar, { account: name, displayName });
  setText(mark, label === null ? "" : t(label));
}

/**
 * @param {HTMLElement} line
 * @param {Person} person
 */
function updateFirstLine(line, person) {
  const { name, displayName, hasDuplicateName, teamName, time, waitingSince } = person;
  const [nameBlock, timeLabel] = /** @type {HTMLElement[]} */ ([...line.children]);
  const [shown, account, team] = /** @type {HTMLElement[]} */ ([...nameBlock.children]);
  setText(shown, displayName);
  setText(account, hasDuplicateName ? name : "");
  setText(team, teamName);
  const waitedMs = waitingSince === "" ? 0 : Date.now() - new Date(waitingSince).getTime();
  timeLabel.dataset.waits = waitedMs > LONG_WAIT_MS ? "long" : waitingSince === "" ? "" : "yes";
  const timeElement = /** @type {HTMLTimeElement} */ (timeLabel);
  if (waitingSince === "") showTime(timeElement, time);
  else showTime(timeElement, waitingSince, formatWaitTime);
}

/** @param {Person} person */
function tagText({ isUrgent, from, hasDraft, isDone, assignee }) {
  const status = hasDraft ? t("people.draft") : isDone ? t("people.done") : assignee;
  const state = from ? t("people.from", { name: from }) : status;
  return [isUrgent ? t("case.urgent") : "", state].filter(Boolean).join(" · ");
}

/**
 * @param {HTMLElement} line
 * @param {Person} person
 */
function updateSecondLine(line, person) {
  const { line: preview, isFile, typingLabel, unread } = person;
  const [fileIcon, text, tag, mark] = /** @type {HTMLElement[]} */ ([...line.children]);
  const [number, label] = /** @type {HTMLElement[]} */ ([...mark.children]);
  updateFileMarker(fileIcon, isFile && typingLabel === "");
  setText(text, typingLabel || preview);
  setText(tag, tagText(person));
  tag.classList.toggle("urgent", person.isUrgent);
  tag.classList.toggle("from", Boolean(person.from));
  text.classList.toggle("doing", typingLabel !== "");
  mark.hidden = unread === 0;
  setText(number, unread > MAX_BADGE_COUNT ? `${MAX_BADGE_COUNT}+` : String(unread));
  setText(label, unread > 0 ? ` ${t("presence.unread")}` : "");
}
