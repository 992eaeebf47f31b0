/**
 * The list of customer ratings and comments, with negative ratings first. The section is titled
 * "What customers said", so its element ids and i18n keys start with `said`.
 *
 * @typedef {import("./requests.js").Filters} Filters
 * @typedef {{filters: Filters, good: number, bad: number, omittedJunk: number, ratings: ListedRating[]}} RatingPage
 * @typedef {ApiSchemas["ListedRating"] & {rating: "good" | "bad"}} ListedRating
 */

import { deskLink } from "../shell/address.js";
import { showTime } from "../shell/relative-time.js";
import { staffName } from "../shell/staff-name.js";
import { removalWatchers } from "../shell/standby.js";
import { byId, icon, make, setText } from "../ui/dom.js";
import { KeyedList } from "../ui/keyed-list.js";
import { t } from "../ui/i18n.js";
import { formatPeriod } from "./periods.js";
import { fetchData, ReportView } from "./requests.js";

const PAGE_SIZE = 20;

const [badButton, allButton, previousButton, nextButton] = ["bad", "all", "previous", "next"].map(
  (name) => byId(`said-${name}`, HTMLButtonElement),
);

export class RatingList {
  view;
  #offset = 0;
  #showsOnlyBad = false;
  #rows = new KeyedList(byId("ratings", HTMLElement), {
    getKey: ratingUrl,
    make: (rating) => make("li", "", Object.assign(make("a"), { href: ratingUrl(rating) })),
    update: updateRow,
  });

  /** @param {() => Filters} getFilters */
  constructor(getFilters) {
    this.view = new ReportView(
      (signal) => this.#load(getFilters(), signal),
      (page) => this.#show(page),
      () => this.#clear(),
    );
    removalWatchers.push(() => this.view.refresh());
    for (const button of [badButton, allButton]) {
      button.addEventListener("click", () => {
        this.#showsOnlyBad = button === badButton;
        this.#goTo(0);
      });
    }
    for (const button of [previousButton, nextButton]) {
      button.addEventListener("click", () => {
        byId("said-title", HTMLElement).focus();
        this.#goTo(this.#offset + (button === nextButton ? PAGE_SIZE : -PAGE_SIZE));
      });
    }
  }

  /** @param {number} offset */
  #goTo(offset) {
    this.#offset = Math.max(0, offset);
    this.view.refresh();
  }

  /**
   * @param {Filters} filters
   * @param {AbortSignal} signal
   * @returns {Promise<RatingPage>}
   */
  async #load(filters, signal) {
    const query = { ...filters, offset: this.#offset, limit: PAGE_SIZE };
    return { filters, ...(await fetchData("/api/ratings", query, signal)) };
  }

  #clear() {
    this.#rows.show([]);
    byId("said", HTMLElement).hidden = true;
  }

  /** @param {RatingPage} page */
  #show({ filters, good, bad, omittedJunk, ratings }) {
    const visible = ratings.filter(({ rating }) => !this.#showsOnlyBad || rating === "bad");
    const [first, last] = [this.#offset + 1, this.#offset + visible.length];
    const count = this.#showsOnlyBad ? bad : good + bad;
    const range =
      visible.length > 0 ? t("feedback.range", { first, last, count }) : t("feedback.empty");
    this.#rows.show(visible);
    const junk = omittedJunk ? " · " + t("trend.junk", { count: omittedJunk }) : "";
    setText(byId("said-period", HTMLElement), formatPeriod(filters) + junk);
    setText(byId("said-range", HTMLElement), range);
    setText(badButton, t("feedback.bad", { count: bad }));
    setText(allButton, t("feedback.all", { count: good + bad }));
    badButton.setAttribute("aria-pressed", String(this.#showsOnlyBad));
    allButton.setAttribute("aria-pressed", String(!this.#showsOnlyBad));
    previousButton.hidden = first === 1;
    nextButton.hidden = last >= count;
    byId("said", HTMLElement).hidden = false;
  }
}

/** @param {"good" | "bad"} rating */
export function makeThumb(rating) {
  const thumb = icon("thumb");
  thumb.dataset.rating = rating;
  thumb.setAttribute("role", "img");
  thumb.setAttribute("aria-label", t(rating === "good" ? "rating.good" : "rating.bad"));
  return thumb;
}

/** @param {{conversation: string, entry: number}} rating */
export function ratingUrl({ conversation, entry }) {
  return `${deskLink(conversation)}#entry-${entry}`;
}

/**
 * @param {HTMLElement} row
 * @param {ListedRating} listed
 */
function updateRow(row, { rating, customerName, msg, agentName, time }) {
  const timeElement = make("time", "aside");
  showTime(timeElement, time);
  const comment = msg && make("q", "", make("bdi", "", msg));
  const summary = make("span", "words", make("bdi", "", customerName), " ", comment);
  row.children[0].replaceChildren(
    makeThumb(rating),
    summary,
    make("bdi", "aside", staffName(agentName ?? "")),
    timeElement,
  );
}
