/**
 * Shows whether an agent is available and, if not, when the desk opens next.
 *
 * @typedef {import("../chat/timeline.js").ExtraRow} ExtraRow
 */

import { byId, metaContent, setText } from "../ui/dom.js";
import { dayOf } from "../chat/days.js";
import { dateFormatter, t, watchLanguage } from "../i18n.js";
import { site, siteText } from "./site-settings.js";

const OPENINGS = /name="zmqchat-openings" content="(.*?)"/;
const WEEK_MS = 6 * 24 * 3600 * 1000; // within this span, a weekday is unambiguous

const RECHECK_MS = 30_000; // the text depends on the current time

const timeOfDay = dateFormatter({ timeStyle: "short" });
const weekday = dateFormatter({ weekday: "long" });
const dayAndMonth = dateFormatter({ day: "numeric", month: "long" });

export class Availability {
  #line = byId("availability", HTMLElement);
  /** @type {[number, number][]} start and end of each opening period, in order */
  #openings = JSON.parse(metaContent("zmqchat-openings"));
  /** @type {boolean | null} null until a node reports it */
  #isAvailable = null;
  #since = new Date(); // when the availability last changed
  #isOutdated = false; // whether the opening hours may have changed
  /** @type {Date | null} time of the customer's last unanswered message */
  #wroteAt = null;
  #changed;

  /** @param {() => void} changed called when `extraRows` may have changed */
  constructor(changed) {
    this.#changed = changed;
    watchLanguage(() => this.#show());
    setInterval(() => this.#show(), RECHECK_MS);
    document.addEventListener("visibilitychange", () => this.#show()); // timers pause when hidden
  }

  /** After a reconnect, the node may have restarted with different opening hours. */
  connected() {
    this.#isOutdated = this.#isAvailable !== null;
  }

  /** @param {boolean} isAvailable whether an agent is available */
  update(isAvailable) {
    if (!isAvailable && this.#isOutdated) this.#reloadOpenings();
    if (isAvailable === this.#isAvailable) return;
    this.#isAvailable = isAvailable;
    this.#since = new Date();
    this.#show();
    this.#changed();
  }

  /** @param {string} createTime timestamp of the customer's message */
  onCustomerMessage(createTime) {
    this.#wroteAt = new Date(new Date(createTime).getTime() + 1);
    this.#changed();
  }

  /** Record that the desk has replied. */
  onDeskMessage() {
    this.#wroteAt = null;
    this.#changed();
  }

  /** @returns {ExtraRow[]} the away message and expected reply time, if no agent is available */
  get extraRows() {
    if (this.#isAvailable !== false) return [];
    /** @type {ExtraRow[]} */
    const extraRows = [];
    const away = siteText(site.awayMessage);
    if (away) {
      extraRows.push({ key: "away", kind: "greeting", title: "", text: away, date: this.#since });
    }
    if (this.#wroteAt !== null) {
      const text = t("here.promise", { back: nextOpeningText(this.#openings) });
      extraRows.push({ key: "promise", kind: "act", title: "", text, date: this.#wroteAt });
    }
    return extraRows;
  }

  /** Fetch the page again to get the current opening hours. */
  async #reloadOpenings() {
    this.#isOutdated = false;
    try {
      const page = await (await fetch(location.href)).text();
      this.#openings = JSON.parse(OPENINGS.exec(page)?.[1] ?? JSON.stringify(this.#openings));
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      this.#isOutdated = true; // no node responded
    }
    this.#show();
  }

  #show() {
    if (this.#isAvailable === null) return;
    this.#line.dataset.here = String(this.#isAvailable);
    const text = this.#isAvailable ? t("here.now") : nextOpeningText(this.#openings);
    if (text === this.#line.textContent) return;
    setText(this.#line, text);
    this.#changed();
  }
}

/** @param {[number, number][]} openings */
export function nextOpeningText(openings, now = Date.now()) {
  const next = openings.find(([, end]) => end > now)?.[0];
  if (next === undefined || next <= now) return t("here.soon");
  const date = new Date(next);
  const time = timeOfDay(date);
  if (dayOf(date) === dayOf(new Date(now))) return t("here.today", { time });
  const day = next - now < WEEK_MS ? weekday(date) : dayAndMonth(date);
  return t("here.later", { day, time });
}
