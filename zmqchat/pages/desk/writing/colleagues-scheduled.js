/**
 * Lists the answers that colleagues have scheduled in the open conversation.
 *
 * @typedef {import("./colleague-answers.js").ScheduledAnswer} ScheduledAnswer
 */

import { observers } from "../../chat/session.js";
import { KEY } from "../../client/protocol.js";
import { LOADED, showLoadState } from "../../net/load-state.js";
import { announceChanges } from "../../ui/announcer.js";
import { byId, make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showsNodes } from "../../ui/unchanged.js";
import { chat, delivery, renderers, reportErrors } from "../components.js";
import { connectionStatus } from "../status/connection.js";
import { conversationOpened, gapReplayed } from "../state/signals.js";
import { colleagueAnswers } from "./colleague-answers.js";
import { dueText } from "./scheduled-list.js";
import { plainText } from "../../chat/formatting/parse.js";
import { joinParts } from "../conversation/channels.js";
import { getOpenLetter } from "../letters/open-letter.js";
import { describeScheduledRoute } from "../mail/threads.js";

const POLL_MS = 15_000;

export class ColleagueScheduleList {
  #element = make("ul", "scheduled");
  #loadState = make("div");

  constructor() {
    this.#element.id = "colleagues-scheduled";
    announceChanges(this.#element);
    byId("scheduled", HTMLElement).before(this.#loadState, this.#element);
    renderers.push(() => this.#render());
    // Together with the case's entries, whose response includes them.
    conversationOpened.subscribe((name) => colleagueAnswers.open(name));
    observers.push({
      onEvent: ({ key, data }) => {
        const isAnswer = key === KEY.MESSAGE && data.receiver === colleagueAnswers.key;
        // A case event without an entry may mean that an e-mail is held for Undo, or was undone.
        const mayBeHeld = key === KEY.CASE && !data.entry && data.conversation === chat.name && getOpenLetter();
        const hasChanged = key === KEY.LISTS && data.scheduled === chat.name;
        if (hasChanged || mayBeHeld || (isAnswer && this.#answers.length > 0)) colleagueAnswers.refresh();
      },
    });
    gapReplayed.subscribe(({ scheduled }) => {
      if (scheduled.includes(chat.name ?? "") || this.#answers.length > 0) colleagueAnswers.refresh();
    });
    setInterval(() => {
      // The node misses an answer that was scheduled and cancelled between two of its checks.
      const mayBeStale = this.#answers.length > 0;
      if (mayBeStale && !document.hidden) colleagueAnswers.refresh();
    }, POLL_MS);
    this.#render();
  }

  get #answers() {
    return colleagueAnswers.data ?? [];
  }

  #render() {
    if (chat.name !== colleagueAnswers.key) colleagueAnswers.open(chat.name);
    // Most conversations have no such answers, so only a failure is worth a line.
    const hasFailed = colleagueAnswers.error && connectionStatus.isOnline;
    showLoadState(this.#loadState, hasFailed ? colleagueAnswers : LOADED, t("schedule.list"));
    const rows = this.#answers.map(makeRow);
    if (showsNodes(this.#element.children, rows)) return;
    this.#element.replaceChildren(...rows);
    // The channel names each answer's recipients.
    if (colleagueAnswers.data && delivery.getChannel(chat.name)) reportErrors(delivery.reload(chat.name));
  }
}

/** @param {ScheduledAnswer} answer */
function makeRow(answer) {
  const { agent, clientId, dueAt } = answer;
  const due = answer.authorDisabled ? t("schedule.author_disabled") : joinParts(dueText(dueAt), describeScheduledRoute(clientId));
  const text = make("bdi", "", plainText(answer));
  text.title = plainText(answer, true);
  const title = make("strong", "", t("people.preview", { name: agent, text: due }));
  const hint = answer.authorDisabled ? "" : make("small", "", describeStopping(answer));
  return make("li", "", make("span", "quote", title, text, hint));
}

/** @param {ScheduledAnswer} answer */
function describeStopping({ agent, holdIfAnswered }) {
  const byAuthor = t("schedule.only_author", { name: agent });
  return holdIfAnswered ? `${byAuthor} ${t("schedule.answer_first")}` : byAuthor;
}
