/**
 * The searchable list of drafts, proposals, articles and replies.
 *
 * @typedef {{id: string, title: string, detail?: string, flag?: string, words?: string[]}} Row
 * @typedef {[title: string, rows: Row[], isFoldable?: boolean]} Group
 */

import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { makeMatcher } from "../../ui/search-text.js";
import { button, setAriaLabel } from "../forms/parts.js";
import { isOlder, titleOf } from "./library.js";

export class ReplyList {
  #search = setAriaLabel(Object.assign(make("input"), { type: "search", placeholder: t("search.label") }), t("search.label"));
  #rows = make("div", "reply-rows");
  element = make("div", "reply-list", this.#search, this.#rows);
  #library;
  #proposals;
  #onChoose;
  #currentId = "";
  #shown = "";
  /** @type {Set<string>} the titles of the groups that the user has unfolded */
  #unfolded = new Set();

  /**
   * @param {import("./library.js").Library} library
   * @param {import("./proposals.js").Proposals} proposals
   * @param {(id: string) => void} onChoose
   */
  constructor(library, proposals, onChoose) {
    this.#library = library;
    this.#proposals = proposals;
    this.#onChoose = onChoose;
    this.#search.addEventListener("input", () => this.show(this.#currentId));
  }

  /** @param {string} currentId */
  show(currentId) {
    this.#currentId = currentId;
    const groups = this.#filter(this.#listGroups());
    const content = JSON.stringify([currentId, this.#search.value, groups]);
    if (content === this.#shown) return;
    this.#shown = content;
    const parts = groups.flatMap((group) => this.#makeGroup(group));
    const empty = make("p", "empty", t(this.#search.value ? "replies.no_match" : "replies.intro"));
    this.#rows.replaceChildren(...(parts.length > 0 ? parts : [empty]));
  }

  focus() {
    /** @type {HTMLElement} */ (this.#rows.querySelector("[aria-current]") ?? this.#search).focus();
  }

  /** @returns {Group[]} */
  #listGroups() {
    const { replies, draftIds, languages } = this.#library;
    const drafts = draftIds
      .filter((id) => !this.#library.find(id) && !this.#proposals.find(id))
      .map((id) => ({ id, title: titleOf(this.#library.openDraft(id).fields) || t("replies.new"), flag: t("replies.not_saved") }));
    const listReplies = (/** @type {boolean} */ isPublic) =>
      replies.filter((reply) => reply.public === isPublic).map((reply) => toRow(reply, draftIds.includes(reply.key), languages[0]));
    return [
      [t("replies.drafts"), drafts],
      ...this.#proposals.groups,
      [t("replies.articles"), listReplies(true)],
      [t("replies.private"), listReplies(false)],
    ];
  }

  /**
   * @param {Group[]} groups
   * @returns {Group[]}
   */
  #filter(groups) {
    const query = this.#search.value.trim();
    const matches = query ? makeMatcher(query) : () => true;
    return groups.flatMap(([title, rows, isFoldable]) => {
      const hits = rows.flatMap(({ words = [], ...row }) => (matches(row.title, ...words) ? [row] : []));
      return hits.length > 0 ? [[title, hits, isFoldable && !query]] : [];
    });
  }

  /**
   * @param {Group} group
   * @returns {HTMLElement[]}
   */
  #makeGroup([title, rows, isFoldable]) {
    const list = make("ul", "", ...rows.map((row) => this.#makeRow(row)));
    if (!isFoldable) return [make("h2", "", title), list];
    const summary = make("summary", "", title);
    const details = make("details", "", summary, list);
    const isInUse = rows.some(({ id }) => id === this.#currentId || this.#library.draftIds.includes(id));
    details.open = isInUse || this.#unfolded.has(title);
    // The "toggle" event fires later, possibly after the list was redrawn.
    summary.addEventListener("click", () => {
      if (details.open) this.#unfolded.delete(title);
      else this.#unfolded.add(title);
    });
    return [details];
  }

  /** @param {Row} row */
  #makeRow({ id, title, detail = "", flag = "" }) {
    const element = button(make("bdi", "", title), () => this.#onChoose(id), "quiet");
    element.append(make("small", "", detail, " ", make("span", "reply-flag", flag)));
    if (id === this.#currentId) element.setAttribute("aria-current", "true");
    return make("li", "", element);
  }
}

/**
 * @param {import("./library.js").Reply} reply
 * @param {boolean} hasDraft
 * @param {string} mainLanguage
 * @returns {Row}
 */
function toRow(reply, hasDraft, mainLanguage) {
  const { key, name, titles, texts, uses } = reply;
  const tags = Object.keys(texts);
  const older = tags.filter((tag) => isOlder(reply, tag, mainLanguage)).join(" ").toUpperCase();
  return {
    id: key,
    title: titleOf(reply),
    detail: [uses > 0 && t("replies.uses", { count: uses }), tags.join(" ").toUpperCase()].filter(Boolean).join(" · "),
    flag: hasDraft ? t("replies.not_saved") : older && `${older} ${t("replies.older")}`,
    words: [name, ...Object.values(titles), ...Object.values(texts)],
  };
}
