/**
 * The palette: one field that finds customers, commands and messages. The focus stays in the field.
 *
 * Once anything is typed, Enter runs a command only if the agent has selected it; see option-order.js.
 *
 * @typedef {import("../../ui/listbox.js").ListOption & {open: () => void}} SearchOption
 * @typedef {import("./search-groups.js").SearchResult} SearchResult
 * @typedef {import("../state/matches.js").MatchPage & {setAside?: import("./search-groups.js").EntryPage | null}} Preview
 * @typedef {import("./command-results.js").CommandResults} CommandResults
 */

import { nullIfNotFound } from "../../client/rest.js";
import { byId, make, setText } from "../../ui/dom.js";
import { watchFinishedText } from "../../ui/ime.js";
import { t } from "../../ui/i18n.js";
import { Listbox } from "../../ui/listbox.js";
import { restoreCaret } from "../../ui/popover.js";
import { makeMatcher, tokenize } from "../../ui/search-text.js";
import { makeKeycaps } from "../shortcuts.js";
import { fetchEntries } from "../set-aside/entries.js";
import { Matches } from "../state/matches.js";
import { orderOptions } from "./option-order.js";
import { findCustomers, findFilters, findSetAside, makeHit, textResult } from "./search-groups.js";
import { describeSearch } from "./search-status.js";

const DEBOUNCE_MS = 250;
const GROUP_ROWS = 4; // so that the later groups are in view
const HINT_EM = 13; // the width that the placeholder needs
const PREVIEW_ROWS = 2 * GROUP_ROWS; // customers, and other conversations

export class Palette {
  /** @type {Matches<Preview>} */
  matches = new Matches(() => this.#onChanged());
  sources;
  /** @type {CommandResults | null} set once the components that commands need exist */
  commands = null;
  #dialog = byId("palette", HTMLDialogElement);
  #field = byId("search-text", HTMLInputElement);
  /** @type {Listbox<SearchOption>} */
  #listbox;
  #query = "";
  /** @type {SearchOption | undefined} what Enter opens unless the agent selects another option */
  #first;
  #showsAllCommands = false;
  #hasSelected = false; // whether the agent has selected an option with the arrow keys
  #isOpenPending = false; // Enter was pressed before the results arrived

  /** @param {import("./search-groups.js").SearchSources} sources */
  constructor(sources) {
    const control = this.#field;
    this.sources = sources;
    byId("palette-results-retry", HTMLElement).addEventListener("click", () => {
      control.focus();
      this.matches.loadMore();
    });
    this.#listbox = new Listbox({
      id: "palette-list",
      label: "search.result",
      control,
      onPick: (option, { type }) => (type === "click" || this.#hasSelected ? option.open() : this.#openFirst()),
    });
    byId("palette-results", HTMLElement).prepend(this.#listbox.element);
    document.body.append(this.#dialog); // on phones, the lists around it may be hidden
    this.#watchField();
    this.#watchDialog();
  }

  get isOpen() {
    return this.#dialog.open;
  }

  /** @param {string} query the initial text, unless the palette is already open */
  open(query) {
    if (!this.isOpen) this.#show(query);
    this.#field.focus();
    this.#field.select();
  }

  /** Open the palette with every command that is available, instead of the common ones. */
  showCommands() {
    this.#showsAllCommands = true;
    this.#show("");
  }

  close() {
    if (!this.isOpen) return;
    this.#dialog.close();
    this.#reset();
    restoreCaret();
  }

  /** @param {string} query */
  #show(query) {
    if (!this.isOpen) this.#dialog.showModal();
    const isNarrow = this.#field.clientWidth < HINT_EM * parseFloat(getComputedStyle(this.#field).fontSize);
    this.#field.placeholder = t(isNarrow ? "search.label" : "palette.hint");
    this.#field.value = query;
    this.#find(query);
  }

  #reset() {
    this.#showsAllCommands = false;
    this.#field.value = "";
    this.#find("");
  }

  #watchField() {
    const update = () => {
      const query = this.#field.value.trim();
      if (this.isOpen && query !== this.#query) this.#find(query);
    };
    watchFinishedText(this.#field, update);
    byId("search", HTMLFormElement).addEventListener("submit", (event) => {
      event.preventDefault();
      update();
      this.#openFirst();
    });
  }

  #watchDialog() {
    const dialog = this.#dialog;
    const onKey = (/** @type {KeyboardEvent} */ event) => {
      const { key, ctrlKey, metaKey } = event;
      if (key === "ArrowDown" || key === "ArrowUp") {
        this.#hasSelected = !this.#listbox.element.hidden;
        this.#isOpenPending = false;
      } else if (key === "Enter" && (ctrlKey || metaKey)) {
        event.preventDefault();
        event.stopPropagation();
        this.#listAll();
      }
    };
    dialog.addEventListener("keydown", onKey, { capture: true }); // before the listbox
    let isBackdropPress = false; // a text selection may also end on the backdrop
    dialog.addEventListener("pointerdown", ({ target }) => (isBackdropPress = target === dialog));
    dialog.addEventListener("click", ({ target, detail }) => {
      if (isBackdropPress && target === dialog && detail < 2) this.close();
    });
    byId("palette-close", HTMLElement).addEventListener("click", () => this.close());
    dialog.addEventListener("cancel", () => this.close()); // "close" comes too late for fast typing
    dialog.addEventListener("close", () => this.isOpen || this.#reset());
  }

  /** @param {string} query */
  #find(query) {
    this.#hasSelected = this.#isOpenPending = false;
    this.#query = query;
    if (!isSpecific(query)) return this.matches.find(null);
    const isMatch = makeMatcher(query);
    const meanwhile = this.matches.all.filter(({ byName, conversation, email = "", excerpt }) =>
      byName ? isMatch(this.sources.names.get(conversation), email) : isMatch(excerpt),
    );
    this.matches.find(() => this.#fetchPreview(query), { delayMs: DEBOUNCE_MS, meanwhile });
  }

  /** @param {string} q */
  async #fetchPreview(q) {
    const { api, requests, openSetAside } = this.sources;
    const [page, setAside] = await Promise.all([
      requests.preview(q, PREVIEW_ROWS),
      openSetAside && nullIfNotFound(fetchEntries(api, q)),
    ]);
    return { ...page, setAside };
  }

  /** Open the first result, as soon as it is known. */
  #openFirst() {
    const { isPending, error } = this.matches;
    if (isScoped(this.#query) || this.#first?.group === t("search.customers") || !(isPending || error)) {
      this.#first?.open();
    } else {
      this.#isOpenPending = true;
      this.matches.loadMore();
    }
  }

  #onChanged() {
    this.#render();
    if (!this.#isOpenPending || this.matches.isPending) return;
    this.#isOpenPending = false;
    if (!this.matches.error) this.#first?.open();
  }

  #listAll() {
    const text = this.#query;
    if (!isSpecific(text)) return;
    this.close();
    this.sources.onList({ text });
  }

  #render() {
    const commands = (this.isOpen && this.commands?.find(this.#query, this.#showsAllCommands)) || [];
    const { options, first } = this.#buildOptions(commands);
    const selectedKey = this.#listbox.selected?.key;
    this.#hasSelected &&= options.some(({ key }) => key === selectedKey);
    this.#first = first;
    this.#listbox.show(options, this.#hasSelected ? selectedKey : (first?.key ?? null));
    this.#showStatus(options.filter(({ group }) => group).length);
  }

  /** @param {number} count the options shown; only screen readers get a status that merely counts them */
  #showStatus(count) {
    const { isPending, error, page, all } = this.matches;
    const status = byId("palette-results-status", HTMLElement);
    const exact = count > 0 ? t("search.found", { count }) : t("search.try_less");
    const total = page?.next || all.length > count ? t("search.found_so_far", { count }) : exact;
    const isSent = isSpecific(this.#query);
    setText(status, isSent ? describeSearch(this.matches, total) : this.#query && t("search.too_vague"));
    status.classList.toggle("unseen", count > 0 && isSent && !error && page?.complete !== false);
    status.classList.toggle("problem", error !== null);
    byId("palette-results", HTMLElement).setAttribute("aria-busy", String(isPending));
    byId("palette-results-retry", HTMLElement).hidden = error === null;
  }

  /**
   * @param {SearchOption[]} commands
   * @returns {{options: SearchOption[], first: SearchOption | undefined}}
   */
  #buildOptions(commands) {
    const { sources, matches } = this;
    const query = this.#query;
    if (tokenize(query).length === 0) return { options: commands, first: query ? undefined : commands[0] };
    const customers = findCustomers(query, matches.all, sources).slice(0, GROUP_ROWS);
    const others = matches.all.filter(({ conversation }) => !customers.some(({ key }) => key === conversation));
    const words = matches.page?.words ?? query;
    const named = [
      ...this.#toOptions("search.customers", customers),
      ...this.#toOptions("search.labels", findFilters(query, "label", sources)),
      ...this.#toOptions("search.teams", findFilters(query, "team", sources)),
    ];
    const texts = [
      ...this.#toOptions("palette.texts", others.map((match) => textResult(match, words, sources))),
      ...this.#toOptions("set_aside.title", findSetAside(query, matches.page?.setAside, sources)),
    ];
    const keys = make("span", "keys", ...makeKeycaps("Control+Enter"));
    const label = makeHit("list", make("span", "", t("palette.list_more")), [], keys);
    /** @type {SearchOption[]} */
    const list = isSpecific(query) ? [{ key: "all", label, open: () => this.#listAll() }] : [];
    const hasSeveral = matches.all.length > 1 || Boolean(matches.page?.next);
    return orderOptions({ named, texts, commands, list, isScoped: isScoped(query), hasSeveral, hasAny: matches.all.length > 0 });
  }

  /**
   * @param {import("../../ui/i18n.js").Key} title
   * @param {SearchResult[]} results
   * @returns {SearchOption[]}
   */
  #toOptions(title, results) {
    return results.slice(0, GROUP_ROWS).map(({ key, render, open }) => ({
      key: `${title} ${key}`,
      group: t(title),
      label: render(),
      open: () => {
        this.close();
        open();
      },
    }));
  }
}

/** @param {string} query whether the node accepts it: a single ASCII character matches too much */
function isSpecific(query) {
  return tokenize(query).some((word) => !/^\w$/.test(word));
}

/** @param {string} query whether it names a domain, or an address together with words */
function isScoped(query) {
  return /@\S+\.\S/.test(query) && /^@|\s/.test(query);
}
