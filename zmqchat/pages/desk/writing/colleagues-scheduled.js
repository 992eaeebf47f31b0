/**
 * Lists the answers that colleagues have scheduled in the open conversation.
 *
 * @typedef {{author: string, agent: string, msg: string, dueAt: string,
 *   clientId: string, formatted?: boolean}} ScheduledAnswer
 */

import { api, observers } from "../../chat/session.js";
import { conversationPath } from "../../client/chat-api.js";
import { CoalescedLoad } from "../../client/coalesced-load.js";
import { KEY } from "../../client/protocol.js";
import { nullIfNotFound } from "../../client/rest.js";
import { serverNow } from "../../client/clock.js";
import { byId, make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { account, answerGuard, chat, delivery, renderers, reportErrors } from "../components.js";
import { dueText } from "./scheduled-list.js";
import { plainText } from "../../chat/formatting/parse.js";
import { joinParts } from "../conversation/channels.js";
import { describeScheduledRoute } from "../mail/threads.js";

const HELD_MS = 15_000; // an e-mail that is due this soon is as good as sent
const POLL_MS = 15_000; // no event reports that a colleague has scheduled an answer

export class ColleagueScheduleList {
  #element = make("ul", "scheduled");
  /** @type {string | null} */
  #conversation = null;
  /** @type {ScheduledAnswer[]} */
  #answers = [];
  #loader = new CoalescedLoad(() => this.#load());

  constructor() {
    this.#element.id = "colleagues-scheduled";
    this.#element.setAttribute("aria-live", "polite");
    byId("scheduled", HTMLElement).before(this.#element);
    renderers.push(() => this.#render());
    answerGuard.listPending = () => (chat.composer.letter && chat.name === this.#conversation ? this.#answers.map(toWarning) : []);
    observers.push({
      onEvent: ({ key, data }) => {
        const isAnswer = key === KEY.MESSAGE && data.receiver === this.#conversation;
        // A case event without an entry may mean that an e-mail is held for Undo, or was undone.
        const mayBeHeld = key === KEY.CASE && !data.entry && data.conversation === chat.name && chat.composer.letter;
        if (mayBeHeld || (isAnswer && this.#answers.length > 0)) this.#reload();
      },
    });
    setInterval(() => document.hidden || this.#reload(), POLL_MS);
    this.#render();
  }

  #reload() {
    reportErrors(this.#loader.request());
  }

  async #load() {
    const name = this.#conversation;
    if (name === null) return;
    const result = await nullIfNotFound(api.request({ path: `${conversationPath(name)}/scheduled` }));
    if (name !== this.#conversation) return;
    /** @type {ScheduledAnswer[]} */
    const answers = result?.data ?? [];
    const before = JSON.stringify(this.#answers);
    this.#answers = answers.filter(({ author }) => author !== account?.user);
    this.#render();
    if (JSON.stringify(this.#answers) !== before && delivery.getChannel(name)) await delivery.reload(name);
  }

  #render() {
    if (chat.name !== this.#conversation) {
      this.#conversation = chat.name;
      this.#answers = [];
      this.#reload();
    }
    const rows = this.#answers.map(makeRow);
    const shown = this.#element.children;
    const isSame = rows.length === shown.length && rows.every((row, i) => row.isEqualNode(shown[i]));
    if (!isSame) this.#element.replaceChildren(...rows);
  }
}

/** @param {ScheduledAnswer} answer */
function makeRow(answer) {
  const { agent, clientId, dueAt } = answer;
  const due = joinParts(dueText(dueAt), describeScheduledRoute(clientId));
  const text = make("bdi", "", plainText(answer));
  text.title = plainText(answer, true);
  const title = make("strong", "", t("people.preview", { name: agent, text: due }));
  return make("li", "", make("span", "quote", title, text));
}

/** @param {ScheduledAnswer} answer */
function toWarning(answer) {
  const { agent: name, clientId, dueAt } = answer;
  const isHeld = Date.parse(dueAt) - serverNow() < HELD_MS;
  const title = isHeld ? t("composer.answered_first", { name }) : t("people.preview", { name, text: dueText(dueAt) });
  return { clientId, title, text: plainText(answer) };
}
