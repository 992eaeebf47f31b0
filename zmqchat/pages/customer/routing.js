/**
 * Lets the customer choose a topic, such as "Billing"; each topic stands for one team. Adds that
 * team, the site, the page and the language to the first message. The node uses these values to
 * route the conversation to a team.
 *
 * @typedef {import("../client/protocol.js").Welcome} Welcome
 *
 * @typedef {object} Topic A team that customers can choose.
 * @property {string} id
 * @property {string} name the fallback if there is no label in the visitor's languages
 * @property {import("./site-settings.js").Texts} label
 *
 * @typedef {object} PageParts The parts of the teams' page rules that follow the path.
 * @property {[string, string][]} query
 * @property {string[]} fragments
 */

import { KEY } from "../client/protocol.js";
import { Resource } from "../net/resource.js";
import { byId, make, metaContent, setText } from "../ui/dom.js";
import { LANGUAGE_KEY, preferredTags } from "../ui/language-choice.js";
import { browserStorage, tabStorage } from "../ui/browser/storage.js";
import { currentLanguage, watchLanguage } from "../ui/i18n.js";
import { siteText } from "./site-settings.js";
import { getOpeningSeqs } from "./unread.js";
import { describeVisit, hostPage } from "./visit.js";

const CHOICE_KEY = "zmqchat-topic"; // stored because an unsent first message survives a reload

export class Routing {
  /** @type {{topics: Topic[], pageParts: PageParts | null} | null} null if there are no teams */
  #settings = JSON.parse(metaContent("zmqchat-routing"));
  #fieldset = byId("topics", HTMLElement);
  #page = { title: "", address: "" };
  #selectedTeam = tabStorage.get(CHOICE_KEY);
  /** @type {Resource<{lastSeq: number}, Welcome>} */
  #readState;
  #hasOnlyNotices = false;

  /** @param {import("../net/api.js").Api} api */
  constructor(api) {
    this.#readState = new Resource(
      (welcome) => getOpeningSeqs(api, welcome),
      () => this.#showTopics(),
    );
    this.#fieldset.append(
      ...(this.#settings?.topics ?? []).map((topic) => this.#makeOption(topic)),
    );
    this.updatePage();
  }

  async updatePage() {
    const parts = this.#settings?.pageParts;
    if (!parts) return;
    const { title, address, search = "", hash = "" } = await hostPage.location();
    this.#page = { title, address: address + selectParts(search, hash, parts) };
  }

  /**
   * Show the topics if there are at least two and the conversation has at most notices.
   * @param {Welcome} welcome
   */
  connected(welcome) {
    const hasChoice = (this.#settings?.topics.length ?? 0) >= 2;
    if (hasChoice) this.#readState.open(welcome);
  }

  /** @param {import("../client/protocol.js").Message[]} messages those that the chat has loaded */
  update(messages) {
    if (messages.some(({ interim }) => !interim)) this.finish();
    this.#hasOnlyNotices = messages.length > 0 && messages.length === messages.at(-1)?.seq;
    this.#showTopics();
  }

  #showTopics() {
    const { data } = this.#readState;
    if (!data) return; // choosing a topic is optional
    if (data.lastSeq === 0 || this.#hasOnlyNotices) this.#fieldset.hidden = false;
  }

  /** Stop adding routing data, because the team has been chosen. */
  finish() {
    if (this.#settings === null) return;
    this.#settings = null;
    this.#readState.close();
    this.#fieldset.hidden = true;
    tabStorage.set(CHOICE_KEY, "");
  }

  /** @param {{key?: number, data?: object}} event an outgoing event */
  addRoute(event) {
    if (this.#settings === null || event.key !== KEY.MESSAGE) return event;
    // Send the preferred language even if the chat is not translated into it: a team may speak it.
    const { site, address, language, chatLanguage } = describeVisit(this.#page, preferredTags()[0]);
    const route = {
      site,
      page: address,
      language: chatLanguage ?? language,
      browserLanguage: browserStorage.get(LANGUAGE_KEY) ? undefined : language, // a choice holds
      shownLanguage: currentLanguage(),
      team: this.#selectedTeam,
    };
    return { ...event, data: { ...event.data, route } };
  }

  /** @param {Topic} topic */
  #makeOption({ id, name, label }) {
    const input = make("input");
    Object.assign(input, { type: "radio", name: "topic", checked: id === this.#selectedTeam });
    input.addEventListener("change", () => {
      this.#selectedTeam = id;
      tabStorage.set(CHOICE_KEY, id);
    });
    const text = make("bdi");
    const translate = () => setText(text, siteText(label) || name);
    watchLanguage(translate);
    translate();
    return make("label", "", input, text);
  }
}

/**
 * Return only those parts of a query and a fragment that a rule names; the rest may hold secrets.
 * @param {string} search
 * @param {string} hash
 * @param {PageParts} parts
 */
function selectParts(search, hash, { query, fragments }) {
  const given = new URLSearchParams(search);
  const named = query.filter(([name, value]) => given.getAll(name).includes(value));
  // Unlike decodeURIComponent, URLSearchParams accepts malformed escapes.
  const escaped = hash.slice(1).replace(/[&+]/g, encodeURIComponent);
  const decoded = new URLSearchParams(`hash=${escaped}`).get("hash") ?? "";
  const longest = fragments.filter((prefix) => decoded.startsWith(prefix)).pop(); // they are sorted
  const fragment = longest ? `#${encodeURIComponent(longest)}` : "";
  return (named.length > 0 ? `?${new URLSearchParams(named)}` : "") + fragment;
}
