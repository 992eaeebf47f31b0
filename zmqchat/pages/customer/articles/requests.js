/**
 * Requests for the help articles of the customer's site.
 *
 * @typedef {{slug: string, title: string}} ArticleLink
 * @typedef {{kind: "text" | "heading" | "picture", text: string, url: string}} Block
 * @typedef {ArticleLink & {language: string, url: string, blocks: Block[]}} Article
 * @typedef {{articles: ArticleLink[], seq: number, waitingSince: string | null}} Offer
 *
 * @typedef {object} ArticleSetup
 * @property {string} site
 * @property {boolean} hasArticles
 * @property {boolean} makesOffers
 * @property {Record<string, string>} questions the slugs for questions to tap
 */

import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { metaContent } from "../../ui/dom.js";
import { currentLanguage } from "../../ui/i18n.js";

const NO_ARTICLES = { site: "", hasArticles: false, makesOffers: false, questions: {} };

export class ArticleRequests {
  /** @type {ArticleSetup | null} null until it is loaded */
  setup = metaContent("zmqchat-articles") === "no" ? NO_ARTICLES : null;
  /** @type {Resource<ArticleSetup>} */
  #loading = new Resource(
    () => this.#requestSetup(),
    () => this.#onLoaded(),
  );
  #setupLoaded = Promise.resolve();
  #lastOffer = new AbortController();
  #api;
  #params;
  #onSetup;

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {string} user
   * @param {(setup: ArticleSetup) => void} onSetup
   */
  constructor(api, user, onSetup) {
    this.#api = api;
    this.#params = { user };
    this.#onSetup = onSetup;
  }

  /** Load the setup once. */
  loadSetup() {
    if (this.setup === null && this.#loading.key === null) this.#setupLoaded = this.#loading.open("");
    return this.#setupLoaded;
  }

  /** @returns {Promise<Offer | null>} */
  async offer() {
    await this.loadSetup();
    if (!this.setup?.makesOffers) return null;
    this.#lastOffer.abort(); // it is for older questions
    this.#lastOffer = new AbortController();
    const { data } = await this.#api.changes.send("/api/customers/{user}/articles/offer", {
      params: this.#params,
      query: this.#query,
      signal: this.#lastOffer.signal,
      repeat: "safe",
      isBackground: true,
    });
    return /** @type {Offer} */ (data);
  }

  /**
   * @param {string} slug
   * @param {number} seq that of the offer
   * @returns {Promise<{needsAnswer: boolean}>}
   */
  async reportHelp(slug, seq) {
    const { data } = await this.#api.changes.send("/api/customers/{user}/articles/helped", {
      params: this.#params,
      query: this.#query,
      body: { slug, seq },
      repeat: "safe",
    });
    return data;
  }

  /**
   * @param {string} text "" for all articles
   * @returns {Promise<ArticleLink[]>}
   */
  async search(text) {
    const query = { ...this.#query, q: text || undefined };
    return (await this.#api.get("/api/articles", { query })).data;
  }

  /**
   * @param {string} slug
   * @returns {Promise<Article | null>} null if it is no longer public
   */
  async read(slug) {
    const request = this.#api.get("/api/articles/{slug}", { params: { slug }, query: this.#query });
    return /** @type {Article | null} */ ((await nullIfNotFound(request))?.data ?? null);
  }

  async #requestSetup() {
    const options = { params: this.#params, query: this.#query };
    const response = await nullIfNotFound(this.#api.get("/api/customers/{user}/articles", options));
    return response?.data ?? NO_ARTICLES;
  }

  #onLoaded() {
    const { data } = this.#loading;
    if (!data) return;
    this.#loading.close();
    this.setup = data;
    this.#onSetup(data);
  }

  get #query() {
    const site = this.setup?.site ?? new URLSearchParams(location.search).get("site") ?? "";
    return { site, lang: currentLanguage() };
  }
}
