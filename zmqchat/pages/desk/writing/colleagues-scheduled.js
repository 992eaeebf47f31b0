/**
 * Lists the answers that colleagues have scheduled in the open conversation.
 *
 * @typedef {{author: string, agent: string, msg: string, dueAt: string,
 *   clientId: string, formatted?: boolean}} ScheduledAnswer
 */

import { api, observers } from "../../chat/session.js";
import { KEY } from "../../client/protocol.js";
import { nullIfNotFound } from "../../client/rest.js";
import { serverNow } from "../../client/clock.js";
import { LOADED, showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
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
  #loadState = make("div");
  #scheduled = new Resource(fetchAnswers, () => this.#onLoaded());

  constructor() {
    this.#element.id = "colleagues-scheduled";
    this.#element.setAttribute("aria-live", "polite");
    byId("scheduled", HTMLElement).before(this.#loadState, this.#element);
    renderers.push(() => this.#render());
    answerGuard.listPending = () => (chat.composer.letter && chat.name === this.#scheduled.key ? this.#answers.map(toWarning) : []);
    observers.push({
      onEvent: ({ key, data }) => {
        const isAnswer = key === KEY.MESSAGE && data.receiver === this.#scheduled.key;
        // A case event without an entry may mean that an e-mail is held for Undo, or was undone.
        const mayBeHeld = key === KEY.CASE && !data.entry && data.conversation === chat.name && chat.composer.letter;
        if (mayBeHeld || (isAnswer && this.#answers.length > 0)) this.#scheduled.refresh();
      },
    });
    setInterval(() => document.hidden || this.#scheduled.refresh(), POLL_MS);
    this.#render();
  }

  get #answers() {
    return this.#scheduled.data ?? [];
  }

  #onLoaded() {
    const hasChanged = this.#render();
    if (hasChanged && delivery.getChannel(chat.name)) reportErrors(delivery.reload(chat.name));
  }

  /** @returns {boolean} whether the rows have changed */
  #render() {
    if (chat.name !== this.#scheduled.key) this.#scheduled.open(chat.name);
    // Most conversations have no such answers, so only a failure is worth a line.
    showLoadState(this.#loadState, this.#scheduled.error ? this.#scheduled : LOADED, t("schedule.list"));
    const rows = this.#answers.map(makeRow);
    const shown = this.#element.children;
    const isSame = rows.length === shown.length && rows.every((row, i) => row.isEqualNode(shown[i]));
    if (!isSame) this.#element.replaceChildren(...rows);
    return !isSame;
  }
}

/**
 * @param {string} user
 * @returns {Promise<ScheduledAnswer[]>}
 */
async function fetchAnswers(user) {
  const result = await nullIfNotFound(api.get("/api/conversations/{user}/scheduled", { params: { user } }));
  return (result?.data ?? []).filter(({ author }) => author !== account?.user);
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
