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
import { watchComposition } from "../../ui/ime.js";
import { makeMatcher } from "../../ui/search-text.js";
import { t } from "../../ui/i18n.js";
import { fillPlaceholders } from "./placeholders.js";
import { chooseLanguage } from "./reply-language.js";
import { activateBlanks, selectBlank } from "./blanks.js";
import { plainText } from "../../chat/formatting/parse.js";
import { fetchReplies, titleOf } from "../../shell/replies/library.js";
import { toMessage } from "../../shell/replies/reply-text.js";
import { Listbox } from "../../ui/listbox.js";

const SAMPLE_CHARS = 300;
const SLASH = /^[/／、]/; // the slash key's output varies by layout and IME
const SLASH_IN_TEXT = /[\s,，、。！？][/／]$/; // not that of a link, a date or "and/or"
const SLASH_WORD = /^[/／]\S*$/;
const TRAILING_SEARCH = /\s[/／](\p{L}+)\s*$/u;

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
  #isComposing;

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
    this.#isComposing = watchComposition(field);
    field.addEventListener("beforeinput", () => this.#dropStaleSearch());
    field.addEventListener("input", (event) => {
      this.#onInput();
      if (event instanceof InputEvent && SLASH.test(event.data ?? "")) this.#openAtSlash();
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

  /**
   * Whether the text ends with a search for a saved reply, such as "Yes. /ref" for "refund".
   * @param {string} text
   */
  endsWithSearch(text) {
    const query = TRAILING_SEARCH.exec(text)?.[1];
    return query !== undefined && this.#replies.some(({ name }) => makeMatcher(query)(name));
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
    if (SLASH.test(value)) return this.#onInput();
    this.#search = { before: value.slice(0, selectionStart), after: value.slice(selectionEnd), value, query: "" };
    this.#isEnterPending = false;
    this.#applyFilter();
    this.#saved.open("");
  }

  #openAtSlash() {
    const { value, selectionStart: end } = this.#field;
    if (this.#isSearching || !SLASH_IN_TEXT.test(value.slice(0, end))) return;
    this.#search = { before: value.slice(0, end - 1), after: value.slice(end), value, query: value[end - 1], hasSlash: true };
    this.#applyFilter();
    this.#saved.open("");
  }

  /** Sending, or opening another conversation, replaces the text without an event. */
  #dropStaleSearch() {
    if (this.#search && this.#search.value !== this.#field.value) this.#hide();
  }

  #updateSearch() {
    if (!this.#search) return;
    const [{ before, after, hasSlash }, { value }] = [this.#search, this.#field];
    const rest = value.slice(before.length);
    const isSearch = value.startsWith(before) && rest.endsWith(after) && !SLASH.test(value);
    const query = rest.slice(0, rest.length - after.length);
    const hasEnded = hasSlash && !SLASH_WORD.test(query);
    this.#search = isSearch && !hasEnded ? { ...this.#search, value, query } : null;
  }

  #onInput() {
    this.#isEnterPending = false;
    this.#updateSearch();
    const text = this.#field.value;
    // An empty list may be outdated, and Enter would then send the search text.
    if (SLASH.test(text) && text.length === 1 && this.#replies.length === 0) this.#saved.close();
    this.#applyFilter();
    const isFirstSearch = this.#saved.key === null && (SLASH.test(text) || TRAILING_SEARCH.test(text));
    if (isFirstSearch || (SLASH.test(text) && text.length === 1)) this.#saved.open("");
  }

  get #replies() {
    return this.#saved.data ?? [];
  }

  get #isSearching() {
    return this.#search !== null || SLASH.test(this.#field.value);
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
    const query = (this.#search?.query ?? this.#field.value).replace(SLASH, "").trim();
    const matches = makeMatcher(query);
    const matchesName = (/** @type {Reply} */ { name, titles }) => matches(name, ...Object.values(titles));
    if (this.#search?.hasSlash) {
      // It may be ordinary text, such as "5 /day", so only a reply's name takes over Enter.
      const named = this.#suggestedFirst().filter(matchesName);
      return named.length > 0 ? this.#show(named) : this.#list.show([]);
    }
    const hits = this.#suggestedFirst().filter((reply) => matchesName(reply) || matches(...Object.values(reply.texts)));
    hits.sort((left, right) => Number(matchesName(right)) - Number(matchesName(left)));
    if (hits.length > 0 || query === "") this.#show(hits);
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
    if (SLASH.test(this.#field.value)) this.#setText("");
    if (!search?.query) return;
    this.#setText(search.before + search.after);
    this.#field.setSelectionRange(search.before.length, search.before.length);
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (this.#isComposing(event)) return;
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
    const start = value.slice(0, selectionStart).replace(/\S$/, "$& ") + text;
    this.#setText(start + value.slice(selectionEnd).replace(/^[\p{L}\p{N}]/u, " $&"));
    this.#field.setSelectionRange(start.length, start.length);
    selectBlank(this.#field, selectionStart);
    this.#onInserted(name, text, replaced);
    return { start: selectionStart, end: start.length };
  }
}
