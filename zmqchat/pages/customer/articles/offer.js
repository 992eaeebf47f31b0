/**
 * The automatic message that offers articles while no agent is available and no bot is working. It stands
 * above the question for an address, and is no answer: the customer waits until they say that an article helped.
 */

import { ButtonGroup } from "../../chat/buttons/button-group.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { announceChanges } from "../../ui/announcer.js";
import { tabStorage } from "../../ui/browser/storage.js";
import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { toChoices } from "./help-dialog.js";

const FINISHED_KEY = "zmqchat-offer-finished"; // the start of the wait that gets no more offers

export class ArticleOffer {
  #root = byId("offer", HTMLElement);
  #buttons = new ButtonGroup("rows");
  #options;
  /** @type {import("./requests.js").Offer | null} */
  #offer = null;
  /** @type {import("../../ui/i18n.js").Key | null} the response to "Yes" */
  #thanks = null;
  /** @type {import("./requests.js").ArticleLink[]} shown below the thanks */
  #helpful = [];
  #questionsKey = ""; // identifies the unanswered messages and their texts
  #requestedKey = "";
  #pendingLoads = 0;

  /**
   * @param {object} options
   * @param {string} options.user
   * @param {import("../../chat/chat.js").Chat} options.chat
   * @param {import("../availability.js").Availability} options.availability
   * @param {import("../../chat/turn.js").Turn} options.turn
   * @param {import("./requests.js").ArticleRequests} options.requests
   * @param {import("./help-dialog.js").HelpDialog} options.dialog
   * @param {() => void} options.onHelped
   */
  constructor(options) {
    this.#options = options;
    this.#root.append(this.#buttons.element);
    announceChanges(this.#buttons.element);
    byId("log", HTMLElement).append(this.#root);
  }

  /** Whether the question for an address must not take the focus: articles may come, are there, or have helped. */
  get comesFirst() {
    return this.#pendingLoads > 0 || this.#offer !== null || this.#thanks === "offer.solved";
  }

  /** Call this before each render of the conversation. */
  update() {
    const { chat, user, availability, turn, requests } = this.#options;
    if (requests.setup?.makesOffers === false) return;
    const messages = chat.messages.filter(({ withdrawn, interim }) => !withdrawn && !interim);
    const answerIndex = messages.map(({ sender }) => sender === user).lastIndexOf(false);
    const key = messages.slice(answerIndex + 1).map(({ seq, msg }) => `${seq} ${msg}`).join("\n");
    if (key !== this.#questionsKey) {
      [this.#questionsKey, this.#thanks] = [key, null];
      if (!key || !availability.isAway) this.#offer = null;
    }
    if (turn.isBotWorking) {
      [this.#offer, this.#requestedKey] = [null, ""];
    } else if (key && key !== this.#requestedKey && availability.isAway) {
      this.#requestedKey = key;
      this.#load(key);
    }
    this.#render();
  }

  /** @param {string} key */
  async #load(key) {
    this.#pendingLoads += 1;
    const offer = await this.#options.requests.offer().catch(rethrowUnexpected);
    this.#pendingLoads -= 1;
    const isDue = offer && offer.articles.length > 0 && offer.waitingSince !== tabStorage.get(FINISHED_KEY);
    if (key === this.#questionsKey && key === this.#requestedKey) this.#offer = isDue ? offer : null;
    this.#options.chat.extraRowsChanged();
  }

  /**
   * @param {import("./requests.js").Offer} offer
   * @param {string} slug
   */
  #open(offer, slug) {
    const { dialog, requests, onHelped } = this.#options;
    const yes = async () => {
      const { needsAnswer } = await requests.reportHelp(slug, offer.seq);
      this.#thanks = needsAnswer ? "offer.still_waiting" : "offer.solved";
      this.#helpful = offer.articles.filter((article) => article.slug === slug);
      this.#finish(offer);
      onHelped();
    };
    dialog.openArticle(slug, { yes, no: () => this.#finish(offer) });
  }

  /** @param {import("./requests.js").Offer} offer */
  #finish({ waitingSince }) {
    tabStorage.set(FINISHED_KEY, waitingSince ?? "");
    this.#offer = null;
    this.#options.chat.extraRowsChanged();
  }

  #render() {
    const [offer, { dialog }] = [this.#offer, this.#options];
    const choices = offer ? toChoices(offer.articles, (slug) => this.#open(offer, slug)) : [];
    if (offer) choices.push({ label: t("offer.none"), isQuiet: true, onPress: () => this.#finish(offer) });
    else if (this.#thanks) choices.push(...toChoices(this.#helpful, (slug) => dialog.openArticle(slug, null)));
    this.#buttons.show(choices, t("help.title"));
    this.#root.hidden = !offer && !this.#thanks;
    setText(byId("offer-text", HTMLElement), this.#root.hidden ? "" : t(this.#thanks ?? "offer.question"));
  }
}
