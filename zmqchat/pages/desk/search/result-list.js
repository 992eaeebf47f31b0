/**
 * All results of a search, in place of the lists. They stay while the agent opens one after another.
 *
 * @typedef {import("./search-view.js").SearchOption} SearchOption
 */

import { byId, make, setText } from "../../ui/dom.js";
import { watchComposition } from "../../ui/ime.js";
import { t } from "../../ui/i18n.js";
import { Listbox } from "../../ui/listbox.js";
import { countResults, SearchView, toOptions } from "./search-view.js";

const PREVIEW_ROWS = 5; // per group, so that the later groups are in view
const PAGE_ROWS = 30;

export class ResultList {
  view;
  #sources;
  #section = byId("found", HTMLElement);
  #closeButton = byId("found-close", HTMLButtonElement);
  /** @type {Listbox<SearchOption>} */
  #listbox = new Listbox({ id: "found-list", label: "search.result", onPick: ({ open }) => open() });
  /** @type {SearchOption[]} */
  #options = [];
  /** @type {Map<string, number>} the number of rows in each expanded group */
  #expanded = new Map();

  /** @param {import("./search-groups.js").SearchSources} sources */
  constructor(sources) {
    const { element } = this.#listbox;
    this.#sources = sources;
    this.view = new SearchView("found", sources, { control: element, render: () => this.#render() });
    byId("found-status", HTMLElement).before(element);
    this.#closeButton.addEventListener("click", () => this.close());
    const isComposing = watchComposition(document);
    addEventListener("keydown", (event) => {
      const { key, target, defaultPrevented } = event;
      if (key !== "Escape" || defaultPrevented || isComposing(event)) return;
      if (target instanceof Element && target.closest("#search-open, #found, #text, #log")) this.close();
    });
  }

  get hasFocus() {
    return this.#section.contains(document.activeElement);
  }

  /** @param {SearchView} view the palette's search */
  open(view) {
    this.#expanded.clear();
    this.#options = [];
    this.#setVisible(true);
    this.#sources.showLists();
    this.view.takeOver(view);
    this.focus();
  }

  /** Focus the results, or the list that is shown instead. */
  focus() {
    if (this.#section.hidden) this.#sources.focusList();
    else (this.#listbox.selected ? this.#listbox.element : this.#closeButton).focus();
  }

  close() {
    if (this.#section.hidden) return;
    if (this.hasFocus) byId("search-open", HTMLElement).focus();
    this.#setVisible(false);
    this.view.find("");
    this.#sources.revealSelected();
  }

  /** @param {boolean} isVisible */
  #setVisible(isVisible) {
    this.#section.hidden = !isVisible;
    byId("people", HTMLElement).hidden = isVisible;
  }

  /** Keep the selected result, or else its position: "Show more" is replaced by what it loaded. */
  #render() {
    const { selected } = this.#listbox;
    const previous = selected ? this.#options.indexOf(selected) : -1;
    const { groups, request } = this.view;
    const shown = Object.values(groups).filter(({ results, hasMore }) => results.length > 0 || hasMore);
    const options = shown.flatMap((group) => this.#buildOptions(group, shown.length === 1));
    const next = previous > 0 ? (options.find(({ key }) => key === selected?.key) ?? options[previous]) : null;
    this.#options = options;
    this.#listbox.show(options, next?.key);
    setText(byId("found-query", HTMLElement), request.query);
    this.view.showStatus(countResults(groups));
  }

  /**
   * @param {import("./search-groups.js").SearchGroup} group
   * @param {boolean} isOnlyGroup
   */
  #buildOptions({ title, results, hasMore }, isOnlyGroup) {
    const limit = this.#expanded.get(title) ?? (isOnlyGroup ? PAGE_ROWS : PREVIEW_ROWS);
    const shown = results.slice(0, limit);
    const expand = () => {
      this.#expanded.set(title, shown.length + PAGE_ROWS);
      if (hasMore && results.length < shown.length + PAGE_ROWS) this.view.loadMore();
      else this.#render();
    };
    const render = () => make("span", "found-more", t("search.more"));
    const more = { key: `more ${shown.length}`, render, open: expand };
    return toOptions(title, hasMore || results.length > limit ? [...shown, more] : shown);
  }
}
