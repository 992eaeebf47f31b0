/**
 * Lets the customer choose a topic, such as "Billing"; each topic stands for one team. Adds that
 * team, the site, the page and the language to the first message. The node uses these values to
 * route the conversation to a team.
 *
 * @typedef {object} Topic A team that customers can choose.
 * @property {string} id
 * @property {string} name the fallback if there is no label in the visitor's languages
 * @property {import("./site-settings.js").Texts} label
 */

import { KEY } from "../net/protocol.js";
import { Refused, Unreachable } from "../net/rest.js";
import { byId, make, metaContent, setText } from "../ui/dom.js";
import { preferredTags } from "../ui/language-choice.js";
import { tabStorage } from "../ui/storage.js";
import { watchLanguage } from "../i18n.js";
import { siteText } from "./site-settings.js";
import { describeVisit, hostPage } from "./visit.js";

const CHOICE_KEY = "zmqchat-topic"; // stored because an unsent first message survives a reload

export class Routing {
  /** @type {{topics: Topic[], usesPages: boolean} | null} null if routing is not needed */
  #settings = JSON.parse(metaContent("zmqchat-routing"));
  #fieldset = byId("topics", HTMLElement);
  #page = { title: "", address: "" };
  #selectedTeam = tabStorage.get(CHOICE_KEY);
  #loadReadState;

  /** @param {() => Promise<{lastSeq: number}>} loadReadState loads the conversation's state */
  constructor(loadReadState) {
    this.#loadReadState = loadReadState;
    this.#fieldset.append(
      ...(this.#settings?.topics ?? []).map((topic) => this.#makeOption(topic)),
    );
    this.updatePage();
  }

  async updatePage() {
    if (this.#settings?.usesPages) this.#page = await hostPage.location();
  }

  /** Show the topics if there are at least two and the conversation has no messages yet. */
  async connected() {
    if ((this.#settings?.topics.length ?? 0) < 2) return;
    try {
      if ((await this.#loadReadState()).lastSeq > 0) this.finish();
      this.#fieldset.hidden = this.#settings === null;
    } catch (error) {
      // Choosing a topic is optional, and the next connection retries.
      if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
    }
  }

  /** Stop adding routing data, because the conversation already exists. */
  finish() {
    if (this.#settings === null) return;
    this.#settings = null;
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
