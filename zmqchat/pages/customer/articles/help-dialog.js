/**
 * The dialog that covers the chat with a search for articles, or with one article.
 *
 * @typedef {import("./requests.js").ArticleLink} ArticleLink
 *
 * @typedef {object} Verdicts What the answers to "Did this help?" do. Both close the dialog.
 * @property {() => Promise<void>} [yes] if it fails, the dialog shows the error and stays open
 * @property {() => void} no
 */

import { ButtonGroup } from "../../chat/buttons/button-group.js";
import { renderFormatted } from "../../chat/formatting/render.js";
import { describeError } from "../../net/failures.js";
import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { byId, make, setText, truncate } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { watchFinishedText } from "../../ui/ime.js";

const SEARCH_DELAY_MS = 500;
const MAX_QUERY_CHARS = 500; // "Ask us this" still takes the complete text

export class HelpDialog {
  element = byId("help", HTMLDialogElement);
  #form = byId("help-search", HTMLFormElement);
  #query = byId("help-query", HTMLInputElement);
  #article = byId("help-article", HTMLElement);
  #link = byId("help-link", HTMLAnchorElement);
  #status = byId("help-status", HTMLElement);
  #results = new ButtonGroup("rows");
  #requests;
  /** @type {Verdicts | null} */
  #verdicts = null;
  /** @type {HTMLElement | null} the search result that opened the article */
  #opener = null;
  #timer = 0;
  /** @type {Resource<unknown, {request: () => Promise<unknown>, show: (result: any) => void}>} */
  #content = new Resource(
    ({ request }) => request(),
    () => this.#showContent(),
  );
  #onAsk;

  /**
   * @param {import("./requests.js").ArticleRequests} requests
   * @param {(text: string) => void} onAsk puts a text into the chat's field
   */
  constructor(requests, onAsk) {
    this.#requests = requests;
    this.#onAsk = onAsk;
    this.#form.append(this.#results.element);
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#search();
    });
    watchFinishedText(this.#query, () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#search(), SEARCH_DELAY_MS);
    });
    this.element.addEventListener("close", () => this.element.open || this.#content.close());
    const actions = {
      back: () => this.#goBack(),
      close: () => this.#closeThen(closeWidget),
      yes: () => this.#confirmHelp(),
      no: () => this.#closeThen(this.#verdicts?.no),
      ask: () => this.#closeThen(() => this.#ask()),
    };
    for (const [name, action] of Object.entries(actions)) {
      // The second click of a double click hits the view that the first one opened.
      byId(`help-${name}`, HTMLElement).addEventListener("click", ({ detail }) => detail < 2 && action());
    }
  }

  openSearch() {
    this.#search();
    if (!this.element.open) this.element.showModal();
    this.#query.focus();
  }

  /**
   * @param {string} slug
   * @param {Verdicts | null} verdicts null if the customer has already answered
   */
  openArticle(slug, verdicts) {
    this.#opener = this.element.open ? /** @type {HTMLElement} */ (document.activeElement) : null;
    this.#verdicts = verdicts;
    this.#article.replaceChildren();
    this.#showView(this.#article);
    if (!this.element.open) this.element.showModal();
    this.#load(() => this.#requests.read(slug), (article) => this.#showArticle(article));
  }

  /** @param {import("./requests.js").Article | null} article */
  #showArticle(article) {
    if (!article) return setText(this.#status, t("help.nothing"));
    this.#article.lang = article.language;
    this.#article.replaceChildren(make("h3", "", article.title), ...article.blocks.map(makeBlock));
    this.#article.setAttribute("aria-label", article.title);
    this.#article.focus();
    Object.assign(this.#link, { href: article.url, hidden: false });
    byId("help-verdict", HTMLElement).hidden = !this.#verdicts;
  }

  #search() {
    const verdicts = { no: () => this.#ask() };
    this.#showView(this.#form);
    this.#load(() => this.#requests.search(truncate(this.#query.value.trim(), MAX_QUERY_CHARS)), (articles) => {
      const choices = toChoices(articles, (slug) => this.openArticle(slug, verdicts));
      this.#results.show(choices, t("help.title"));
      if (articles.length === 0) setText(this.#status, t("help.nothing"));
    });
  }

  #ask() {
    this.#onAsk(this.#query.value.trim());
  }

  #goBack() {
    if (this.#article.hidden || !this.#opener) return this.element.close();
    this.#showView(this.#form);
    this.#opener.focus();
  }

  /** @param {HTMLElement} view */
  #showView(view) {
    clearTimeout(this.#timer);
    this.#content.close();
    this.#showContent();
    for (const one of [this.#form, this.#article]) one.hidden = one !== view;
    this.#link.hidden = byId("help-verdict", HTMLElement).hidden = true;
    byId("help-more", HTMLElement).hidden = view !== this.#form || !this.#query.value.trim();
    setText(this.#status, "");
  }

  /** @param {() => void} [action] */
  #closeThen(action) {
    this.element.close();
    action?.();
  }

  /**
   * @template T
   * @param {() => Promise<T>} request
   * @param {(result: T) => void} show
   */
  #load(request, show) {
    this.#content.open({ request, show });
    this.#showContent();
  }

  #showContent() {
    const { key, data, state } = this.#content;
    showLoadState(this.#status, key ? this.#content : { state: "loaded" }, t("help.title"));
    if (state !== "loaded") return;
    this.#content.close(); // a refresh would move the reader's focus
    key?.show(data);
  }

  async #confirmHelp() {
    const verdicts = this.#verdicts;
    try {
      await verdicts?.yes?.();
      if (verdicts === this.#verdicts && !this.#article.hidden) this.element.close();
    } catch (error) {
      setText(this.#status, describeError(error));
    }
  }
}

/**
 * @param {ArticleLink[]} articles
 * @param {(slug: string) => void} open
 * @returns {import("../../chat/buttons/button-group.js").Choice[]}
 */
export function toChoices(articles, open) {
  return articles.map(({ slug, title }) => ({ label: title, icon: "book", onPress: () => open(slug) }));
}

/** @param {import("./requests.js").Block} block */
function makeBlock({ kind, text, url }) {
  if (kind === "picture") return Object.assign(make("img"), { src: url, alt: text ?? "" });
  return kind === "heading" ? make("h4", "", text) : renderFormatted(text);
}

function closeWidget() {
  /** @type {HTMLElement | null} */ (document.querySelector(".head > .close"))?.click();
}
