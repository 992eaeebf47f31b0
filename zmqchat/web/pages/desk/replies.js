/**
 * The saved replies picker. A slash in the empty composer opens it, and further text filters it.
 * The chosen reply is inserted in the language of the customer's latest message.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").Reply} Reply
 */

import { byId, make } from "../ui/dom.js";
import { Refused, Unreachable } from "../net/rest.js";
import { watchComposition } from "../ui/ime.js";
import { matcher } from "../ui/search-text.js";
import { say } from "../i18n.js";
import { filledIn } from "./placeholders.js";
import { editReplies } from "./reply-editor.js";

const CHINESE = /\p{Script=Han}/u;
const SLASH = /^[/／、]/; // the slash key's output varies by layout and IME

export class Replies {
  #api;
  #field;
  #put;
  #names;
  #heard;
  #list = byId("replies", HTMLElement);
  /** @type {Reply[]} */
  #all = [];
  /** @type {Reply[]} */
  #found = [];
  #at = 0;
  #isReading = false;
  #isRead = false;
  #isComposing;

  /**
   * @param {Api} api
   * @param {HTMLTextAreaElement} field
   * @param {object} parts
   * @param {(text: string) => void} parts.put sets the composer's text
   * @param {() => {name: string, agent: string}} parts.names placeholder values
   * @param {() => string} parts.heard returns the customer's latest message
   */
  constructor(api, field, { put, names, heard }) {
    this.#api = api;
    this.#field = field;
    this.#put = put;
    this.#names = names;
    this.#heard = heard;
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
    const wanted = this.#field.value.slice(1).trim();
    const matches = matcher(wanted);
    this.#found = this.#all.filter(({ name, en, zh }) => matches(name, en, zh));
    const isCalled = (/** @type {Reply} */ { name }) => matches(name);
    this.#found.sort((left, right) => Number(isCalled(right)) - Number(isCalled(left)));
    this.#at = 0;
    if (this.#found.length === 0 && wanted !== "") this.#hide(); // a text that begins with a slash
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
    const options = this.#found.map(({ name, ...texts }, place) => {
      const option = make("li", "", make("b", "", name), make("span", "", this.#textOf(texts)));
      option.id = `reply-${place}`;
      option.setAttribute("role", "option");
      option.setAttribute("aria-selected", String(place === this.#at));
      return option;
    });
    const isFirst = this.#isRead && this.#all.length === 0;
    const last = make("li", "edit", say(isFirst ? "replies.none" : "replies.edit"));
    last.id = `reply-${options.length}`;
    last.setAttribute("role", "option");
    last.setAttribute("aria-selected", String(this.#at === options.length));
    this.#list.replaceChildren(...options, last);
    this.#list.hidden = false;
    this.#field.setAttribute("aria-activedescendant", `reply-${this.#at}`);
    this.#list.children[this.#at].scrollIntoView({ block: "nearest" });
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
      ArrowDown: () => this.#move((this.#at + 1) % count),
      ArrowUp: () => this.#move((this.#at + count - 1) % count),
      Enter: () => this.#choose(this.#at),
      Tab: () => this.#choose(this.#at),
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
    this.#at = at;
    this.#show();
  }

  /** @param {number} place */
  #choose(place) {
    this.#hide();
    const reply = this.#found[place];
    if (reply === undefined) {
      this.#put("");
      this.edit();
      return;
    }
    this.#put(filledIn(this.#textOf(reply), this.#names()));
  }

  /** @param {{en: string, zh: string}} texts */
  #textOf({ en, zh }) {
    return CHINESE.test(this.#heard()) ? zh || en : en || zh;
  }
}
