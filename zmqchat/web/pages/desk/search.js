/**
 * Searches all messages and customers, and shows the results in place of the lists.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").FoundCustomer} FoundCustomer
 * @typedef {import("../net/protocol.js").Hit} Hit
 * @typedef {import("../ui/display-names.js").DisplayNames} DisplayNames
 */

import { showTime } from "./relative-time.js";
import { makeFileMarker, updateFileMarker } from "../chat/attachment.js";
import { byId, make, setText } from "../ui/dom.js";
import { describeError } from "../net/failures.js";
import { excerpt } from "./highlight.js";
import { watchComposition } from "../ui/ime.js";
import { Refused } from "../net/rest.js";
import { t, watchLanguage } from "../i18n.js";

const EXCERPT_CHARS = 140;

/** @type {Readonly<Record<string, (index: number, count: number) => number>>} */
const MOVES = Object.freeze({
  ArrowDown: (index, count) => Math.min(index + 1, count - 1),
  ArrowUp: (index) => index - 1, // moving up from the first result focuses the search field
});

export class Search {
  #api;
  #names;
  #onJump;
  #findByName;
  #field = byId("search-text", HTMLInputElement);
  #result = byId("found", HTMLElement);
  #status = byId("found-status", HTMLElement);
  #list = byId("found-list", HTMLElement);
  #moreButton = byId("found-more", HTMLButtonElement);
  #query = "";
  #requestId = 0; // identifies the latest request
  #count = 0;
  #isComplete = true;
  /** @type {string | null} */
  #nextCursor = null;
  /** @type {unknown} the last error, or null */
  #error = null;

  /**
   * @param {object} parts
   * @param {Api} parts.api
   * @param {DisplayNames} parts.names
   * @param {(conversation: string, seq: number) => void} parts.onJump
   * @param {(text: string) => string[]} parts.findByName finds accounts by display name
   */
  constructor({ api, names, onJump, findByName }) {
    this.#api = api;
    this.#names = names;
    this.#onJump = onJump;
    this.#findByName = findByName;
    const form = byId("search", HTMLFormElement);
    const isComposing = watchComposition(this.#field);
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#start();
    });
    for (const element of [form, this.#result]) {
      element.addEventListener("keydown", (event) => {
        if (!isComposing(event)) this.#onKey(event);
      });
    }
    byId("found-close", HTMLButtonElement).addEventListener("click", () => this.#dismiss());
    this.#moreButton.addEventListener("click", () => this.#loadMore());
    this.#list.addEventListener("click", ({ target }) => this.#jump(target));
    watchLanguage(() => this.#showStatus());
  }

  focus() {
    this.#field.focus();
    this.#field.select();
  }

  /** @param {string} conversation an erased or hidden conversation */
  forget(conversation) {
    for (const item of this.#list.querySelectorAll("li")) {
      const button = item.querySelector("button");
      if (button?.dataset.conversation === conversation) item.remove();
    }
  }

  #start() {
    this.#query = this.#field.value.trim();
    if (this.#query === "") return this.#dismiss();
    const matches = this.#findByName(this.#query);
    this.#list.replaceChildren(...matches.map((name) => this.#makeCustomerRow(name, name)));
    this.#count = 0;
    this.#nextCursor = null;
    this.#setVisible(true);
    return this.#loadMore();
  }

  #dismiss() {
    this.close();
    this.#field.focus();
  }

  /** Show the lists again. */
  close() {
    this.#requestId += 1;
    this.#field.value = "";
    this.#list.replaceChildren();
    this.#setVisible(false);
  }

  /** @param {boolean} shown */
  #setVisible(shown) {
    this.#result.hidden = !shown;
    byId("people", HTMLElement).hidden = shown;
  }

  async #loadMore() {
    this.#requestId += 1;
    const requestId = this.#requestId;
    this.#error = null;
    this.#result.setAttribute("aria-busy", "true");
    setText(this.#status, t("search.running"));
    try {
      const page = await this.#api.search(this.#query, this.#nextCursor ?? undefined);
      if (requestId !== this.#requestId) return;
      this.#names.update(page.displayNames);
      this.#showCustomers(page.customers);
      this.#list.append(...page.hits.map((hit) => this.#makeMessageRow(hit)));
      this.#count += page.hits.length;
      this.#nextCursor = page.next;
      this.#isComplete = page.complete;
    } catch (error) {
      if (requestId !== this.#requestId) return;
      describeError(error); // rethrows anything but a request error
      this.#error = error;
    }
    this.#result.setAttribute("aria-busy", "false");
    this.#showStatus();
  }

  /** Show the result count or the error. */
  #showStatus() {
    if (this.#result.hidden || this.#result.ariaBusy === "true") return;
    const count = this.#count;
    const people = this.#list.childElementCount - count;
    const others = people > 0 ? t("search.customers", { count: people }) : t("search.nothing");
    const found = count > 0 ? t("search.found", { count }) : others;
    const summary = this.#nextCursor === null ? found : t("search.found_so_far", { count });
    const text = this.#isComplete ? summary : `${summary} ${t("search.incomplete")}`;
    setText(this.#status, this.#error ? searchErrorText(this.#error) : text);
    this.#status.classList.toggle("problem", this.#error !== null);
    this.#moreButton.hidden = this.#nextCursor === null && this.#error === null;
    setText(this.#moreButton, this.#error ? t("message.retry") : t("people.more"));
  }

  /**
   * Add the customers that the server found to the local matches.
   * @param {FoundCustomer[]} customers
   */
  #showCustomers(customers) {
    const shown = [...this.#list.querySelectorAll("button")].map((hit) => hit.dataset.conversation);
    const others = customers.filter(({ user }) => !shown.includes(user));
    this.#list.append(
      ...others.map(({ user, email }) => this.#makeCustomerRow(user, email || user)),
    );
  }

  /**
   * @param {string} name the customer's account
   * @param {string} detail distinguishes customers with the same name
   */
  #makeCustomerRow(name, detail) {
    const shown = make("span", "first", make("bdi", "name", this.#names.get(name)));
    return makeHit(name, 0, shown, make("bdi", "by", detail));
  }

  /** @param {Hit} hit */
  #makeMessageRow({ message, conversation }) {
    const { seq, createTime, msg, sender, agent, file } = message;
    const fileIcon = makeFileMarker();
    updateFileMarker(fileIcon, Boolean(file));
    const time = make("time", "when");
    showTime(time, createTime);
    const author = sender === conversation ? "" : (agent ?? t("people.desk"));
    return makeHit(
      conversation,
      seq,
      make("span", "first", make("bdi", "name", this.#names.get(conversation)), time),
      make("bdi", "by", author),
      make("bdi", "text", fileIcon, ...excerpt(msg, this.#query, EXCERPT_CHARS)),
    );
  }

  /** @param {EventTarget | null} target */
  #jump(target) {
    const hit = target instanceof Element ? target.closest("button") : null;
    if (!hit) return;
    for (const other of this.#list.querySelectorAll("button")) {
      other.setAttribute("aria-current", String(other === hit));
    }
    this.#onJump(hit.dataset.conversation ?? "", Number(hit.dataset.seq));
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (event.key === "Escape" && !(this.#result.hidden && this.#field.value === "")) {
      event.preventDefault();
      this.#dismiss();
    }
    const hits = [...this.#list.querySelectorAll("button")];
    const move = MOVES[event.key];
    if (move === undefined || hits.length === 0) return;
    event.preventDefault();
    const index = hits.findIndex((hit) => hit === document.activeElement);
    (hits[move(index, hits.length)] ?? this.#field).focus();
  }
}

/**
 * @param {string} conversation
 * @param {number} seq the matching message's seq; 0 for the newest message
 * @param {...HTMLElement} parts
 */
function makeHit(conversation, seq, ...parts) {
  const button = make("button", "hit", ...parts);
  button.type = "button";
  button.dataset.conversation = conversation;
  button.dataset.seq = String(seq);
  return make("li", "", button);
}

/** @param {unknown} error */
function searchErrorText(error) {
  const isVague = error instanceof Refused && error.code === "bad_argument";
  return isVague ? t("search.too_vague") : describeError(error);
}
