/**
 * Whether anybody is at the desk, and when somebody will be: from who is there, and, while nobody is,
 * from the opening hours.
 *
 * @typedef {import("../chat/timeline.js").Aside} Aside
 */

import { byId, metaContent, setText } from "../ui/dom.js";
import { dayOf } from "../chat/days.js";
import { formatted, say, watchLanguage } from "../i18n.js";

const OPENINGS = /name="zmqchat-openings" content="(.*?)"/;
const WEEK_MS = 6 * 24 * 3600 * 1000; // within which a weekday says which day is meant

const RECHECK_MS = 30_000; // what is promised changes with the time of day

const timeOfDay = formatted({ timeStyle: "short" });
const weekday = formatted({ weekday: "long" });
const date = formatted({ day: "numeric", month: "long" });

export class Availability {
  #line = byId("availability", HTMLElement);
  /** @type {[number, number][]} from when to when it is open, in order */
  #openings = JSON.parse(metaContent("zmqchat-openings"));
  /** @type {boolean | null} null until a node tells */
  #isHere = null;
  #isOutdated = false; // whether nodes may have other opening hours by now
  /** @type {Date | null} when the customer wrote last, unless it was answered */
  #wroteAt = null;
  #changed;

  /** @param {() => void} changed the promise is another one */
  constructor(changed) {
    this.#changed = changed;
    watchLanguage(() => this.#show());
    setInterval(() => this.#show(), RECHECK_MS);
    document.addEventListener("visibilitychange", () => this.#show()); // its timers may have stood still
  }

  /** There is a new connection: nodes read their configuration when they start. */
  connected() {
    this.#isOutdated = this.#isHere !== null;
  }

  /** @param {boolean} isHere whether anybody is at the desk */
  told(isHere) {
    if (!isHere && this.#isOutdated) this.#readAgain();
    if (isHere === this.#isHere) return;
    this.#isHere = isHere;
    this.#show();
    this.#changed();
  }

  /** @param {string} createTime of a message of the customer */
  written(createTime) {
    this.#wroteAt = new Date(new Date(createTime).getTime() + 1);
    this.#changed();
  }

  /** The desk has written. */
  answered() {
    this.#wroteAt = null;
    this.#changed();
  }

  /** @returns {Aside[]} what is promised to a customer who waits while nobody is here */
  get asides() {
    if (this.#isHere !== false || this.#wroteAt === null) return [];
    const text = say("here.promise", { back: backWords(this.#openings) });
    return [{ key: "promise", kind: "act", title: "", text, moment: this.#wroteAt }];
  }

  /** Get the opening hours from the page as it is served now. */
  async #readAgain() {
    this.#isOutdated = false;
    try {
      const page = await (await fetch(location.href)).text();
      this.#openings = JSON.parse(OPENINGS.exec(page)?.[1] ?? JSON.stringify(this.#openings));
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      this.#isOutdated = true; // no node answered
    }
    this.#show();
  }

  #show() {
    if (this.#isHere === null) return;
    this.#line.dataset.here = String(this.#isHere);
    const words = this.#isHere ? say("here.now") : backWords(this.#openings);
    if (words === this.#line.textContent) return;
    setText(this.#line, words);
    this.#changed();
  }
}

/** @param {[number, number][]} openings */
function backWords(openings) {
  const now = Date.now();
  const next = openings.find(([, end]) => end > now)?.[0];
  if (next === undefined || next <= now) return say("here.soon");
  const moment = new Date(next);
  const time = timeOfDay(moment);
  if (dayOf(moment) === dayOf(new Date(now))) return say("here.today", { time });
  const day = next - now < WEEK_MS ? weekday(moment) : date(moment);
  return say("here.later", { day, time });
}
