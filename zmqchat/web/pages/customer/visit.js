/**
 * Reports the customer's current page, and the details provided by the host, to the desk.
 *
 * A visit consists of the page's title and URL (without the query) and the browser's name, language
 * and time zone. None of this is sent if nodes.yaml has `visits: false`.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("./host.js").Who} Who
 * @typedef {{title: string, address: string}} Place
 */

import { wellFormed } from "../net/protocol.js";
import { metaContent, shortened } from "../ui/dom.js";
import { Refused, Unreachable } from "../net/rest.js";

const SHORT = 64; // characters
const MOST_TITLE = 200;
const MOST_ADDRESS = 1000;

/** State and hooks of the host page. The defaults apply without a host. */
export const around = {
  /** @type {Who | null} */
  who: null,
  /** @type {() => Promise<Place>} */
  place: async () => ({ title: "", address: "" }),
  /** @type {(problem: Refused) => void} */
  complain: () => {},
  /** Called when the host's user or location changes. */
  changed: () => {},
  /** Called when nodes no longer accept the identity issued for the site's token. */
  outlived: () => {},
};

/** @type {readonly [RegExp, string][]} first match wins, since user agents name several */
const BROWSERS = Object.freeze([
  [/MicroMessenger/, "WeChat"],
  [/Edg(e|A|iOS)?\//, "Edge"],
  [/OPR\//, "Opera"],
  [/SamsungBrowser/, "Samsung"],
  [/Firefox|FxiOS/, "Firefox"],
  [/Chrome|CriOS/, "Chrome"],
  [/Safari/, "Safari"],
]);

/** @type {readonly [RegExp, string][]} */
const SYSTEMS = Object.freeze([
  [/iPhone/, "iPhone"],
  [/iPad/, "iPad"],
  [/Android/, "Android"],
  [/Windows/, "Windows"],
  [/Mac OS X/, "Mac"],
  [/CrOS/, "ChromeOS"],
  [/Linux/, "Linux"],
]);

export class Visit {
  #api;
  #user;
  #onEmail;
  #isWanted = metaContent("zmqchat-visits") === "yes";
  #told = "";
  /** @type {Who | null} the user whose details were last sent */
  #toldOf = null;

  /**
   * @param {Api} api
   * @param {string} user
   * @param {(email: string) => void} onEmail gets the e-mail address on record, or ""
   */
  constructor(api, user, onEmail) {
    this.#api = api;
    this.#user = user;
    this.#onEmail = onEmail;
  }

  /** Send the details if they have changed. The response includes the e-mail address. */
  async tell() {
    const visit = this.#isWanted ? visitOf(await around.place()) : undefined;
    const { who } = around;
    const facts = who === this.#toldOf ? {} : factsOf(who);
    const text = JSON.stringify({ visit, ...facts });
    if (text === this.#told) return;
    [this.#told, this.#toldOf] = [text, who];
    try {
      const told = await this.#api.tellOfCustomer(this.#user, { visit, ...facts });
      this.#onEmail(told.email);
      if (told.ignored) around.complain(new Refused(told.ignored.join("; "), "bad_argument"));
    } catch (error) {
      if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
      if (error instanceof Refused) around.complain(error);
      else [this.#told, this.#toldOf] = ["", null]; // retry with the next report
    }
  }
}

/** @param {Who | null} who */
function factsOf(who) {
  if (who === null) return {};
  const { email = "", fields = {}, token } = who;
  return { said: { email, fields }, token: token || undefined };
}

/** @param {Place} place */
function visitOf({ title, address }) {
  return {
    title: shortened(wellFormed(title), MOST_TITLE),
    address: address.startsWith("http") ? shortened(address, MOST_ADDRESS) : "",
    site: (new URLSearchParams(location.search).get("site") ?? "").slice(0, SHORT),
    language: navigator.language.slice(0, SHORT),
    timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone ?? "",
    browser: named(BROWSERS),
    system: named(SYSTEMS),
  };
}

/** @param {readonly [RegExp, string][]} names */
function named(names) {
  return names.find(([sign]) => sign.test(navigator.userAgent))?.[1] ?? "";
}
