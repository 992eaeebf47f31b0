/**
 * A running search and its list of options: what the palette and the list of all results share.
 *
 * A node runs one search at a time. A request is therefore sent only when typing pauses and the
 * previous request has finished.
 *
 * @typedef {import("../../ui/listbox.js").ListOption & {open: () => void}} SearchOption
 * @typedef {ReturnType<typeof buildGroups>} SearchGroups
 */

import { QueryTimeout, RateLimited, Unreachable } from "../../client/rest.js";
import { byId, setText } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";
import { describeError } from "../../net/failures.js";
import { describeMissing } from "../../net/load-state.js";
import { buildGroups } from "./search-groups.js";
import { SearchRequest } from "./search-request.js";

const DEBOUNCE_MS = 250;
const RETRY_MS = 5000;

export class SearchView {
  request = new SearchRequest("");
  #sources;
  #render;
  #onLoaded;
  #section;
  #status;
  #retryButton;
  #timer = 0;
  #isLoading = false;
  /** @type {Set<string>} conversations that a late response must not show */
  #removed = new Set();

  /**
   * @param {string} id the section's id, and the prefix of the ids of its status and retry button
   * @param {import("./search-groups.js").SearchSources} sources
   * @param {object} owner
   * @param {HTMLElement} owner.control the element that has the focus while options are chosen
   * @param {() => void} owner.render
   * @param {() => void} [owner.onLoaded] called after rendering the response to the latest query
   */
  constructor(id, sources, { control, render, onLoaded }) {
    this.#sources = sources;
    this.#render = render;
    this.#onLoaded = onLoaded;
    this.#section = byId(id, HTMLElement);
    this.#status = byId(`${id}-status`, HTMLElement);
    this.#retryButton = byId(`${id}-retry`, HTMLButtonElement);
    this.#retryButton.addEventListener("click", () => {
      control.focus();
      this.loadMore();
    });
    watchLanguage(render);
  }

  get groups() {
    return buildGroups(this.request, this.#sources, this.#removed);
  }

  /** @param {string} query the search text, or "" to discard the results */
  find(query) {
    if (query === "") this.#removed.clear();
    this.request = new SearchRequest(query, this.request);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#load(), DEBOUNCE_MS);
    this.#render();
  }

  /** @param {SearchView} other a view whose search this one continues */
  takeOver(other) {
    this.request = other.request;
    this.#removed = new Set(other.#removed);
    this.#render();
    this.#load();
  }

  /** @param {string} conversation an erased or hidden conversation */
  forget(conversation) {
    if (this.request.query !== "") this.#removed.add(conversation);
    this.#render();
  }

  /** @param {import("../../client/protocol.js").Message} edited */
  onEdit(edited) {
    if (this.request.query === "") return;
    this.request.onEdit(edited);
    this.#render(); // a customer's row shows the latest message
  }

  /** Discard the results, and search again. */
  refresh() {
    this.request = new SearchRequest(this.request.query);
    this.#render();
    this.#load();
  }

  /** Request the next page now, or repeat a failed request. */
  loadMore() {
    this.request.isPending = true;
    this.#render();
    this.#load();
  }

  /**
   * @param {number} count the number of results
   * @param {boolean} [hidesCount] whether a status that only counts them is for screen readers alone
   */
  showStatus(count, hidesCount = false) {
    const { isPending, isSpecific, isComplete, hasMoreNotes, error, query } = this.request;
    const hasFailed = !isPending && error !== null;
    const isOnlyCount = count > 0 && !hasFailed && isSpecific && isComplete && !hasMoreNotes;
    this.#status.classList.toggle("unseen", hidesCount && isOnlyCount);
    this.#section.setAttribute("aria-busy", String(isPending));
    this.#status.classList.toggle("problem", hasFailed);
    this.#retryButton.hidden = !hasFailed;
    setText(this.#status, hasFailed ? describeFailure(error) : query && statusText(this.request, count));
  }

  async #load() {
    if (this.#isLoading || !this.request.isPending) return;
    this.#isLoading = true;
    try {
      while (this.request.isPending) await this.request.load(this.#sources);
    } finally {
      this.#isLoading = false;
    }
    this.#render();
    this.#retryIfLost();
    this.#onLoaded?.();
  }

  #retryIfLost() {
    const { error } = this.request;
    if (!isLost(error)) return;
    setTimeout(() => {
      if (this.request.error === error) this.loadMore();
    }, RETRY_MS);
  }
}

/** @param {unknown} error */
function isLost(error) {
  const isOverloaded = error instanceof QueryTimeout || error instanceof RateLimited;
  return error instanceof Unreachable && !isOverloaded;
}

/** @param {unknown} error */
function describeFailure(error) {
  return isLost(error) ? describeMissing(t("search.result"), null) : describeError(error);
}

/** @param {SearchGroups} groups */
export function countResults(groups) {
  return Object.values(groups).reduce((sum, { results }) => sum + results.length, 0);
}

/**
 * @param {string} group
 * @param {import("./search-groups.js").SearchResult[]} results
 * @returns {SearchOption[]}
 */
export function toOptions(group, results) {
  return results.map(({ key, render, open }) => ({ key: `${group} ${key}`, group, label: render(), open }));
}

/**
 * @param {SearchRequest} request
 * @param {number} count
 */
function statusText({ isPending, isSpecific, isComplete, hasMoreNotes, next }, count) {
  if (isPending) return t("search.running");
  if (!isSpecific) return t("search.too_vague");
  const total = count > 0 ? t("search.found", { count }) : t("search.nothing");
  const lines = [next === null ? total : t("search.found_so_far", { count })];
  if (hasMoreNotes) lines.push(t("search.more_notes"));
  if (!isComplete) lines.push(t("search.incomplete"));
  return lines.join("\n");
}
