/**
 * Shows whether an agent is available and, if not, when the next opening period starts.
 *
 * @typedef {import("../chat/timeline.js").ExtraRow} ExtraRow
 */

import { serverNow } from "../client/clock.js";
import { byId, metaContent, setText } from "../ui/dom.js";
import { toDateKey } from "../chat/days.js";
import { dateFormatter, t, watchLanguage } from "../ui/i18n.js";
import { showsText } from "../ui/unchanged.js";
import { site, siteText } from "./site-settings.js";

const PERIODS_PATTERN = /name="zmqchat-openings" content="(.*?)"/;
const SIX_DAYS_MS = 6 * 24 * 3600 * 1000; // within this span, a weekday is unambiguous

const RECHECK_MS = 30_000; // the text depends on the current time

const formatTime = dateFormatter({ hour: "numeric", minute: "2-digit" });
const formatWeekday = dateFormatter({ weekday: "long" });
const formatDate = dateFormatter({ day: "numeric", month: "long" });

export class Availability {
  #statusLine = byId("availability", HTMLElement);
  /** @type {[number, number][]} start and end of each opening period, in order */
  #openPeriods = JSON.parse(metaContent("zmqchat-openings"));
  /** @type {boolean | null} null until a node reports it */
  #isAvailable = null;
  #changedAt = new Date(serverNow()); // when the availability last changed
  #areHoursStale = false; // whether the opening hours may have changed
  #onChanged;

  /** @param {() => void} onChanged called when the texts may have changed */
  constructor(onChanged) {
    this.#onChanged = onChanged;
    watchLanguage(() => this.#render());
    setInterval(() => this.#render(), RECHECK_MS);
    document.addEventListener("visibilitychange", () => this.#render()); // timers pause when hidden
  }

  /** Mark the opening hours as stale after a reconnect: the node may have restarted. */
  connected() {
    this.#areHoursStale = this.#isAvailable !== null;
  }

  /** @param {boolean} isAvailable whether an agent is available */
  update(isAvailable) {
    if (!isAvailable && this.#areHoursStale) this.#reloadOpeningHours();
    if (isAvailable === this.#isAvailable) return;
    this.#isAvailable = isAvailable;
    this.#changedAt = new Date(serverNow());
    this.#render();
    this.#onChanged();
  }

  get isAway() {
    return this.#isAvailable === false;
  }

  /** @returns {ExtraRow[]} the site's away message, if no agent is available */
  get extraRows() {
    const text = this.isAway ? siteText(site.awayMessage) : "";
    return text ? [{ key: "away", kind: "greeting", title: "", text, date: this.#changedAt }] : [];
  }

  /** Return a sentence for a customer who is waiting for an answer. */
  describeWait() {
    if (!this.isAway) return t("availability.delayed");
    const opening = findNextOpening(this.#openPeriods, serverNow());
    if (opening === null) return t("availability.received", { back: t("availability.soon") });
    return t(opening.day ? "availability.closed_later" : "availability.closed_today", opening);
  }

  /** Fetch the page again to get the current opening hours. */
  async #reloadOpeningHours() {
    this.#areHoursStale = false;
    try {
      const page = await (await fetch(location.href)).text();
      this.#openPeriods = JSON.parse(
        PERIODS_PATTERN.exec(page)?.[1] ?? JSON.stringify(this.#openPeriods),
      );
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      this.#areHoursStale = true; // no node responded
    }
    this.#render();
  }

  #render() {
    if (this.#isAvailable === null) return;
    this.#statusLine.dataset.here = String(this.#isAvailable);
    const text = this.#isAvailable ? t("availability.now") : describeNextOpening(this.#openPeriods);
    if (showsText(this.#statusLine, text)) return;
    setText(this.#statusLine, text);
    this.#onChanged();
  }
}

/** @param {[number, number][]} openPeriods */
export function describeNextOpening(openPeriods, now = serverNow()) {
  const opening = findNextOpening(openPeriods, now);
  if (opening === null) return t("availability.soon");
  return t(opening.day ? "availability.later" : "availability.today", opening);
}

/**
 * @param {[number, number][]} openPeriods
 * @param {number} now
 * @returns {{day: string, time: string} | null} null while open or without hours; `day` is "" today
 */
function findNextOpening(openPeriods, now) {
  const next = openPeriods.find(([, end]) => end > now)?.[0];
  if (next === undefined || next <= now) return null;
  const date = new Date(next);
  const time = formatTime(date);
  if (toDateKey(date) === toDateKey(new Date(now))) return { day: "", time };
  return { day: next - now < SIX_DAYS_MS ? formatWeekday(date) : formatDate(date), time };
}
