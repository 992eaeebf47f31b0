/**
 * Suggests colleagues and teams after an @ in a note, and reports who was notified.
 *
 * @typedef {import("../../ui/listbox.js").ListOption & {label: string}} MentionOption
 *
 * @typedef {object} Mentionable
 * @property {import("../../client/protocol.js").Colleague[]} colleagues sorted with the available ones
 *   first; their field `here` is true
 * @property {import("../../client/protocol.js").TeamInfo[]} teams
 */

import { staffName } from "../../shell/staff-name.js";
import { makeAvatar, updateAvatar } from "../../ui/avatar.js";
import { Listbox } from "../../ui/listbox.js";
import { fold } from "../../ui/search-text.js";
import { formatList, t } from "../../ui/i18n.js";
import { findMentionQuery, matchesName } from "./mention-text.js";

export class MentionPicker {
  #field;
  #getMentionable;
  /** @type {Listbox<MentionOption>} the key of an option is the text to insert */
  #list;
  #hasOptions = false;

  /**
   * @param {HTMLTextAreaElement} field
   * @param {() => Mentionable} getMentionable
   */
  constructor(field, getMentionable) {
    this.#field = field;
    this.#getMentionable = getMentionable;
    this.#list = new Listbox({
      id: `${field.id}-mentions`,
      label: "note.suggestions",
      control: field,
      onPick: ({ key }) => this.#insert(key),
    });
    this.#list.element.classList.add("mention-list");
    field.before(this.#list.element);
    field.setAttribute("aria-autocomplete", "list");
    field.addEventListener("input", () => this.#suggest());
    for (const type of ["blur", "click"]) field.addEventListener(type, () => this.close());
    field.addEventListener("keydown", (event) => this.#onKey(event), true);
    this.close();
  }

  /** Update the suggestions if the colleagues have loaded since the @ was typed. */
  refresh() {
    if (!this.#hasOptions) this.#suggest();
  }

  close() {
    this.#list.show([]);
  }

  /** @returns {string | undefined} the text between the @ and the cursor */
  get #query() {
    return findMentionQuery(this.#field.value.slice(0, this.#field.selectionStart));
  }

  #suggest() {
    const typed = this.#query;
    if (typed === undefined || document.activeElement !== this.#field) return this.close();
    const options = makeOptions(this.#getMentionable());
    this.#hasOptions = options.length > 0;
    const hits = options.filter(({ key, label }) => matchesName(label, typed) || matchesName(key, typed));
    const isComplete = hits.length === 1 && fold(hits[0].key) === fold(typed);
    this.#list.show(isComplete ? [] : hits); // without a list, Enter submits the note
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { selected } = this.#list;
    if (selected === null) return;
    if (["ArrowLeft", "ArrowRight", "Home", "End"].includes(event.key)) return this.close();
    if (event.key === "Tab" && !event.shiftKey) this.#insert(selected.key);
    else if (event.key === "Escape") this.close();
    else return;
    event.preventDefault();
    event.stopImmediatePropagation();
  }

  /** @param {string} name */
  #insert(name) {
    const [typed, end] = [this.#query, this.#field.selectionStart];
    if (typed !== undefined) this.#field.setRangeText(`${name} `, end - typed.length, end, "end");
    this.#field.dispatchEvent(new Event("input", { bubbles: true })); // saves the draft
    this.close();
  }
}

/**
 * @param {Mentionable} mentionable
 * @returns {MentionOption[]}
 */
function makeOptions({ colleagues, teams }) {
  const people = colleagues.map(({ user, displayName, picture, here }) => {
    const icon = makeAvatar();
    updateAvatar(icon, { account: user, displayName: staffName(displayName), picture });
    const isUnique = colleagues.filter((other) => other.displayName === displayName).length === 1;
    const [key, label] = isUnique ? [displayName, staffName(displayName)] : [user, `${displayName} (${user})`];
    return { key, label, icon, detail: here ? "" : t("note.is_away") };
  });
  const users = new Set(colleagues.map(({ user }) => user));
  const staffed = teams.filter(({ members }) => members.some(({ user }) => users.has(user)));
  const group = t("note.teams");
  return [...people, ...staffed.map(({ name }) => ({ key: name, label: name, group }))];
}

/**
 * @param {import("../../client/protocol.js").MentionReport} report
 * @param {Mentionable} mentionable
 * @returns {[string, "good" | "bad"][]} sentences for the note's author
 */
export function describeMentions({ notified, noAccess, unresolved }, { colleagues }) {
  const byUser = new Map(colleagues.map((colleague) => [colleague.user, colleague]));
  const groups = /** @type {const} */ ([
    ["note.notified", notified.filter((user) => byUser.get(user)?.here), "good"],
    ["note.away", notified.filter((user) => !byUser.get(user)?.here), "bad"],
    ["note.no_access", noAccess, "bad"],
  ]);
  /** @type {[string, "good" | "bad"][]} */
  const sentences = [];
  for (const [key, users, kind] of groups) {
    const names = formatList(users.map((user) => staffName(byUser.get(user)?.displayName ?? user)));
    if (names) sentences.push([t(key, { names }), kind]);
  }
  for (const { name, candidates } of unresolved) {
    const names = formatList(candidates);
    const key = names ? "note.ambiguous" : "note.no_match";
    sentences.push([t(key, { name: `@${name}`, names }), "bad"]);
  }
  return sentences;
}
