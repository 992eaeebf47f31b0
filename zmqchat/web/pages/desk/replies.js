/**
 * The saved replies picker. A slash in the empty composer opens it, and further text filters it.
 * The chosen reply is inserted in the customer's language.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").Reply} Reply
 */

import { byId, make } from "../ui/dom.js";
import { Refused, Unreachable } from "../net/rest.js";
import { watchComposition } from "../ui/ime.js";
import { matcher } from "../ui/search-text.js";
import { t } from "../i18n.js";
import { fillPlaceholders } from "./placeholders.js";
import { editReplies } from "./reply-editor.js";
import { chooseText } from "./reply-language.js";

const SLASH = /^[/／、]/; // the slash key's output varies by layout and IME

export class ReplyPicker {
  #api;
  #field;
  #put;
  #names;
  #customer;
  #list = byId("replies", HTMLElement);
  /** @type {Reply[]} */
  #all = [];
  /** @type {Reply[]} */
  #found = [];
  #activeIndex = 0;
  #isReading = false;
  #isRead = false;
  #isComposing;

  /**
   * @param {Api} api
   * @param {HTMLTextAreaElement} field
   * @param {object} parts
   * @param {(text: string) => void} parts.put sets the composer's text
   * @param {() => {name: string, agent: string}} parts.names placeholder values
   * @param {() => {message: string, language: string}} parts.customer returns the customer's latest
   *   message and browser language
   */
  constructor(api, field, { put, names, customer }) {
    this.#api = api;
    this.#field = field;
    this.#put = put;
    this.#names = names;
    this.#customer = customer;
    this.#isComposing = watchComposition(field);
    field.addEventListener("input", () => this.#onInput());
    field.addEventListener("blur", () => this.#hide());
    field.addEventListener("keydown", (event) => this.#onKey(event), { capture: true });
    this.#list.addEventListener("mousedown", (event) => event.preventDefault()); // keeps the focus
    this.#list.addEventListener("click", ({ target }) => {
      const option = /** @type {HTMLElement} */ (target).closest("[role=option]");
      if (option) this.#choose([...this.#list.children].indexOf(option));
    });
  }

  async edit() {
    await editReplies(this.#api);
    this.#field.focus();
    this.#field.setSelectionRange(0, 0); // the dialog took the caret, which blocks typing
  }

  async #onInput() {
    this.#find();
    const text = this.#field.value;
    if (!SLASH.test(text) || (text.length > 1 && this.#isRead)) return;
    this.#isReading = true;
    await this.#read();
    this.#isReading = false;
    this.#find();
  }

  #find() {
    if (!SLASH.test(this.#field.value)) return this.#hide();
    const query = this.#field.value.slice(1).trim();
    const matches = matcher(query);
    this.#found = this.#all.filter(({ name, texts }) => matches(name, ...Object.values(texts)));
    const matchesName = (/** @type {Reply} */ { name }) => matches(name);
    this.#found.sort((left, right) => Number(matchesName(right)) - Number(matchesName(left)));
    this.#activeIndex = 0;
    if (this.#found.length === 0 && query !== "") this.#hide(); // a text that begins with a slash
    else this.#show();
  }

  async #read() {
    try {
      this.#all = await this.#api.replies();
      this.#isRead = true;
    } catch (error) {
      if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
    }
  }

  #show() {
    const options = this.#found.map(({ name, texts }, index) => {
      const option = make("li", "", make("b", "", name), make("span", "", this.#textOf(texts)));
      option.id = `reply-${index}`;
      option.setAttribute("role", "option");
      option.setAttribute("aria-selected", String(index === this.#activeIndex));
      return option;
    });
    const isFirst = this.#isRead && this.#all.length === 0;
    const last = make("li", "edit", t(isFirst ? "replies.none" : "replies.edit"));
    last.id = `reply-${options.length}`;
    last.setAttribute("role", "option");
    last.setAttribute("aria-selected", String(this.#activeIndex === options.length));
    this.#list.replaceChildren(...options, last);
    this.#list.hidden = false;
    this.#field.setAttribute("aria-activedescendant", `reply-${this.#activeIndex}`);
    this.#list.children[this.#activeIndex].scrollIntoView({ block: "nearest" });
  }

  #hide() {
    this.#list.hidden = true;
    this.#field.removeAttribute("aria-activedescendant");
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (this.#isComposing(event)) return;
    if (this.#isReading && event.key === "Enter" && this.#all.length === 0) {
      event.preventDefault();
      return event.stopImmediatePropagation(); // do not send the filter text
    }
    if (this.#list.hidden) return;
    const count = this.#found.length + 1;
    /** @type {Readonly<Record<string, () => void>>} */
    const actions = {
      ArrowDown: () => this.#move((this.#activeIndex + 1) % count),
      ArrowUp: () => this.#move((this.#activeIndex + count - 1) % count),
      Enter: () => this.#choose(this.#activeIndex),
      Tab: () => this.#choose(this.#activeIndex),
      Escape: () => this.#hide(),
    };
    const action = actions[event.key];
    if (action === undefined) return;
    event.preventDefault();
    event.stopImmediatePropagation(); // an Enter would send the slash
    action();
  }

  /** @param {number} at */
  #move(at) {
    this.#activeIndex = at;
    this.#show();
  }

  /** @param {number} index */
  #choose(index) {
    this.#hide();
    const reply = this.#found[index];
    if (reply === undefined) {
      this.#put("");
      this.edit();
      return;
    }
    this.#put(fillPlaceholders(this.#textOf(reply.texts), this.#names()));
  }

  /** @param {Record<string, string>} texts */
  #textOf(texts) {
    return chooseText(texts, this.#customer());
  }
}
