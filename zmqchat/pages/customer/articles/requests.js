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

import { nullIfNotFound, rethrowUnexpected } from "../../client/rest.js";
import { metaContent } from "../../ui/dom.js";
import { currentLanguage } from "../../ui/i18n.js";

const NO_ARTICLES = { site: "", hasArticles: false, makesOffers: false, questions: {} };

export class ArticleRequests {
  /** @type {ArticleSetup | null} null until it is loaded */
  setup = metaContent("zmqchat-articles") === "no" ? NO_ARTICLES : null;
  /** @type {Promise<void> | null} */
  #loading = this.setup && Promise.resolve();
  #api;
  #path;
  #onSetup;

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {string} user
   * @param {(setup: ArticleSetup) => void} onSetup
   */
  constructor(api, user, onSetup) {
    this.#api = api;
    this.#path = `/api/customers/${encodeURIComponent(user)}/articles`;
    this.#onSetup = onSetup;
  }

  /** Load the setup once. After a failure, the next call tries again. */
  loadSetup() {
    return (this.#loading ??= nullIfNotFound(this.#request(this.#path)).then(
      (setup) => {
        const loaded = setup ?? NO_ARTICLES;
        this.setup = loaded;
        this.#onSetup(loaded);
      },
      (error) => {
        rethrowUnexpected(error);
        this.#loading = null;
      },
    ));
  }

  /** @returns {Promise<Offer | null>} */
  async offer() {
    await this.loadSetup();
    return this.setup?.makesOffers ? this.#request(`${this.#path}/offer`, { body: {} }) : null;
  }

  /**
   * @param {string} slug
   * @param {number} seq that of the offer
   * @returns {Promise<{needsAnswer: boolean}>}
   */
  reportHelp(slug, seq) {
    return this.#request(`${this.#path}/helped`, { body: { slug, seq } });
  }

  /**
   * @param {string} text "" for all articles
   * @returns {Promise<ArticleLink[]>}
   */
  search(text) {
    return this.#request("/api/articles", { query: { q: text || undefined } });
  }

  /**
   * @param {string} slug
   * @returns {Promise<Article | null>} null if it is no longer public
   */
  read(slug) {
    return nullIfNotFound(this.#request(`/api/articles/${encodeURIComponent(slug)}`));
  }

  /**
   * @param {string} path
   * @param {Omit<import("../../client/rest.js").RestRequest, "path">} request
   */
  async #request(path, { query, body } = {}) {
    const site = this.setup?.site ?? new URLSearchParams(location.search).get("site") ?? "";
    const request = { path, body, query: { site, lang: currentLanguage(), ...query } };
    return (await this.#api.request(request)).data;
  }
}
