/**
 * The saved replies picker. Typing a slash at the start of a word opens it, and the text after the
 * slash filters the list. A button also toggles the picker; the text typed next is then the filter.
 * The chosen reply is inserted at the cursor, in the customer's language. Suggested replies come first.
 *
 * @typedef {import("../../net/api.js").Api} Api
 * @typedef {import("../../net/api.js").Reply} Reply
 * @typedef {import("../../ui/listbox.js").ListOption & {reply?: Reply}} ReplyOption without a reply,
 *   it opens the editor, or closes the list
 */

import { byId, icon, make } from "../../ui/dom.js";
import { nullIfNotFound } from "../../client/rest.js";
import { LOADED, showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { t } from "../../ui/i18n.js";
import { fillPlaceholders } from "./placeholders.js";
import { chooseLanguage } from "./reply-language.js";
import { filterReplies, findSlash, isReplySearch, startsWithSlash } from "./slash.js";
import { activateBlanks, rememberBlanks, selectBlank } from "./blanks.js";
import { plainText } from "../../chat/formatting/parse.js";
import { fetchReplies, titleOf } from "../../shell/replies/library.js";
import { spaceAfter, toMessage } from "../../shell/replies/reply-text.js";
import { Listbox } from "../../ui/listbox.js";

const SAMPLE_CHARS = 300;

export class ReplyPicker {
  #field;
  #setText;
  #getNames;
  #getCustomer;
  #getSuggested;
  #onInserted;
  #openEditor;
  #lastSuggestion = { name: "", value: "", start: 0, end: 0 }; // the field after it was inserted
  /** @type {Listbox<ReplyOption>} */
  #list;
  /** @type {Resource<Reply[]>} */
  #saved;
  #loadState = make("div");
  /** @type {{before: string, after: string, value: string, query: string, hasSlash?: boolean} | null} a search within the text */
  #search = null;
  #isEnterPending = false; // Enter was pressed while the replies were loading

  /**
   * @param {Api} api
   * @param {HTMLTextAreaElement} field
   * @param {object} options
   * @param {(text: string) => void} options.setText sets the composer's text
   * @param {() => {name: string, agent: string}} options.names placeholder values
   * @param {() => {message: string, language: string}} options.customer returns the customer's
   *   latest message and language
   * @param {() => import("./suggestions.js").Suggestion[]} options.suggested
   * @param {(name: string, text: string, replaced?: string) => void} options.onInserted
   * @param {() => Promise<void>} options.openEditor resolves when the editor closes
   */
  constructor(api, field, { setText, names, customer, suggested, onInserted, openEditor }) {
    this.#saved = new Resource(async () => (await nullIfNotFound(fetchReplies(api))) ?? [], () => this.#onLoaded(), { hasEvents: false });
    this.#field = field;
    this.#setText = setText;
    this.#getNames = names;
    this.#getCustomer = customer;
    this.#getSuggested = suggested;
    this.#onInserted = onInserted;
    this.#openEditor = openEditor;
    activateBlanks(field);
    field.addEventListener("beforeinput", () => this.#dropStaleSearch());
    field.addEventListener("input", (event) => {
      const { data, inputType, isComposing } = /** @type {InputEvent} */ (event);
      this.#onInput(isComposing ?? inputType === "insertCompositionText"); // older Safari has only the type
      if (data && startsWithSlash(data)) this.#openAtSlash(data);
    });
    // In Chromium, no input event follows the end of a composition.
    field.addEventListener("compositionend", () => {
      this.#updateSearch();
      if (!this.#isSearching) this.#hide();
    });
    field.addEventListener("blur", () => this.#hide());
    field.addEventListener("keydown", (event) => this.#onKey(event), { capture: true });
    this.#list = new Listbox({
      id: "replies",
      label: "replies.title",
      control: field,
      onPick: (option) => this.#choose(option),
    });
    field.parentElement?.before(this.#loadState, this.#list.element);
    this.#hide();
    const button = byId("replies-open", HTMLElement);
    button.addEventListener("click", () => (this.#list.selected ? this.#hide() : this.#open()));
    button.addEventListener("mousedown", (event) => event.preventDefault()); // a blur closes the list
  }

  async edit() {
    await this.#openEditor();
    this.#saved.close();
    this.#field.focus();
    const { selectionStart, selectionEnd } = this.#field;
    this.#field.setSelectionRange(0, 0); // reset the caret, or typing has no effect
    this.#field.setSelectionRange(selectionStart, selectionEnd);
  }

  /** @param {string} text */
  isSearch(text) {
    return isReplySearch(text, this.#replies);
  }

  /**
   * Insert a suggestion. It replaces the previous one, unless the agent has typed since then.
   * @param {import("./suggestions.js").Suggestion} suggestion
   */
  insertSuggestion(suggestion) {
    const last = this.#lastSuggestion;
    const replaces = last.value === this.#field.value;
    this.#removeQuery();
    if (replaces) this.#field.setSelectionRange(last.start, last.end);
    const range = this.#insert(suggestion, replaces ? last.name : undefined);
    this.#lastSuggestion = { name: suggestion.name, value: this.#field.value, ...range };
  }

  #open() {
    const { value, selectionStart, selectionEnd } = this.#field;
    this.#field.focus();
    if (startsWithSlash(value)) return this.#onInput();
    this.#search = { before: value.slice(0, selectionStart), after: value.slice(selectionEnd), value, query: "" };
    this.#isEnterPending = false;
    this.#applyFilter();
    this.#saved.open("");
  }

  /** @param {string} typed the text that was just inserted before the cursor */
  #openAtSlash(typed) {
    const { value, selectionStart: end } = this.#field;
    const start = findSlash(value.slice(0, end));
    const isNew = this.#search?.hasSlash ? start > this.#search.before.length : !this.#isSearching;
    if (!isNew || start < 0 || start !== end - typed.length) return;
    this.#search = { before: value.slice(0, start), after: value.slice(end), value, query: typed, hasSlash: true };
    this.#applyFilter();
    this.#saved.open("");
  }

  /** Sending, or opening another conversation, replaces the text without an event. */
  #dropStaleSearch() {
    if (this.#search && this.#search.value !== this.#field.value) this.#hide();
  }

  /** An unfinished composition ends no search: Apple's Pinyin shows spaces between syllables. */
  #updateSearch(isComposing = false) {
    if (!this.#search) return;
    const [{ before, after, hasSlash }, { value }] = [this.#search, this.#field];
    const rest = value.slice(before.length);
    const isSearch = value.startsWith(before) && rest.endsWith(after) && !startsWithSlash(value);
    const query = rest.slice(0, rest.length - after.length);
    const hasEnded = hasSlash && (isComposing ? !startsWithSlash(query) : findSlash(before + query) !== before.length);
    this.#search = isSearch && !hasEnded ? { ...this.#search, value, query } : null;
  }

  #onInput(isComposing = false) {
    this.#isEnterPending = false;
    this.#updateSearch(isComposing);
    const text = this.#field.value;
    // An empty list may be outdated, and Enter would then send the search text.
    if (startsWithSlash(text) && text.length === 1 && this.#replies.length === 0) this.#saved.close();
    this.#applyFilter();
    const isFirstSearch = this.#saved.key === null && (startsWithSlash(text) || findSlash(text.trimEnd()) >= 0);
    if (isFirstSearch || (startsWithSlash(text) && text.length === 1)) this.#saved.open("");
  }

  get #replies() {
    return this.#saved.data ?? [];
  }

  get #isSearching() {
    return this.#search !== null || startsWithSlash(this.#field.value);
  }

  #onLoaded() {
    if (document.activeElement !== this.#field) return;
    const shouldChoose = this.#isEnterPending;
    this.#isEnterPending = false;
    this.#applyFilter();
    if (shouldChoose && this.#list.selected) this.#choose(this.#list.selected);
  }

  #applyFilter() {
    if (!this.#isSearching) return this.#hide();
    showLoadState(this.#loadState, this.#saved, t("replies.title"));
    if (this.#saved.state !== "loaded") return;
    const query = this.#search?.query ?? this.#field.value;
    const isInText = this.#search?.hasSlash ?? false;
    const hits = filterReplies(this.#suggestedFirst(), query, isInText);
    const isEmpty = query.slice(startsWithSlash(query) ? 1 : 0).trim() === "";
    if (hits.length > 0 || (isEmpty && !isInText)) this.#show(hits);
    else if (isInText) this.#list.show([]); // Enter sends
    else if (this.#search) this.#list.show([{ key: "close", label: t("replies.no_match") }]); // Enter must not send
    else this.#hide(); // ordinary text, not a search
  }

  #suggestedFirst() {
    const suggested = this.#getSuggested().flatMap(({ name }) => this.#replies.filter((reply) => reply.name === name));
    return [...new Set([...suggested, ...this.#replies])];
  }

  /** @param {Reply} reply */
  #translate({ name, texts }) {
    const suggested = this.#getSuggested().find((one) => one.name === name && one.language in texts);
    const language = suggested?.language ?? chooseLanguage(texts, this.#getCustomer());
    return { name, language, text: texts[language] ?? "", isSuggested: suggested !== undefined };
  }

  /** @param {Reply[]} replies */
  #show(replies) {
    const options = replies.map((reply) => {
      const { text, isSuggested } = this.#translate(reply);
      const sample = plainText({ msg: toMessage(text.slice(0, SAMPLE_CHARS)), formatted: true });
      const name = make("b", "", isSuggested ? icon("spark") : "", make("bdi", "", titleOf(reply)));
      const label = make("span", "reply-option", name, make("span", "", make("bdi", "", sample)));
      return { key: `reply ${reply.name}`, label, reply };
    });
    const hasNoReplies = this.#replies.length === 0;
    const label = t(hasNoReplies ? "replies.none" : "replies.edit");
    this.#list.show([...options, { key: "edit", label }]);
  }

  #hide() {
    this.#isEnterPending = false;
    this.#search = null;
    this.#list.show([]);
    showLoadState(this.#loadState, LOADED, "");
  }

  #removeQuery() {
    this.#dropStaleSearch();
    const search = this.#search;
    this.#hide();
    if (startsWithSlash(this.#field.value)) this.#setText("");
    if (!search?.query) return;
    this.#setText(search.before + search.after);
    this.#field.setSelectionRange(search.before.length, search.before.length);
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (event.key === "Enter" && this.#isSearching && this.#saved.key !== null && this.#saved.state !== "loaded") {
      this.#isEnterPending = true;
      event.preventDefault();
      return event.stopImmediatePropagation(); // do not send the filter text
    }
    const { selected } = this.#list;
    if (selected === null && event.key === "Escape") this.#hide(); // it may still be loading
    if (selected === null) return;
    if (event.key === "Tab") this.#choose(selected);
    else if (event.key === "Escape") this.#hide();
    else return;
    event.preventDefault();
    event.stopImmediatePropagation();
  }

  /** @param {ReplyOption} option */
  #choose({ key, reply }) {
    if (key === "close") return this.#hide();
    this.#removeQuery();
    if (reply === undefined) {
      this.edit();
      return;
    }
    this.#insert(this.#translate(reply));
  }

  /**
   * Replace the selection, with spaces between the reply and adjacent words.
   * @param {{name: string, text: string, language: string}} reply
   * @param {string} [replaced] the name of the reply that is selected
   */
  #insert({ name, text: source, language }, replaced) {
    const text = fillPlaceholders(toMessage(source), this.#getNames(), language);
    const { value, selectionStart, selectionEnd } = this.#field;
    const before = value.slice(0, selectionStart);
    const start = before + spaceAfter(before) + text;
    this.#setText(start + value.slice(selectionEnd).replace(/^[\p{L}\p{N}]/u, `${spaceAfter(start)}$&`));
    this.#field.setSelectionRange(start.length, start.length);
    rememberBlanks(text);
    selectBlank(this.#field, selectionStart);
    this.#onInserted(name, text, replaced);
    return { start: selectionStart, end: start.length };
  }
}
