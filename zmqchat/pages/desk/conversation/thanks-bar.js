/**
 * When a customer writes after their case was closed, shows whether the message was treated as a
 * mere thank-you or reopened the case. The agent can reverse that decision.
 */

import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { isQuestion } from "../../ui/question.js";
import { changeCase, markAsThanks } from "../actions/case-actions.js";
import { chat, entries, isReadOnly, renderers, roster } from "../components.js";

// Like a question, a number or a long text means that the customer has a new request.
const NEW_REQUEST = /\p{Nd}|.{60}/su;

const bar = byId("thanks", HTMLElement);
const button = byId("thanks-correct", HTMLButtonElement);

export function activateThanksBar() {
  renderers.push(show);
  // Loading older messages does not trigger the desk's renderers, so watch the thread as well.
  new MutationObserver(show).observe(byId("log", HTMLElement), { childList: true, subtree: true });
  button.hidden = isReadOnly;
  button.addEventListener("click", ({ detail }) => {
    if (detail > 1) return; // a double click must not act on the next conversation
    chat.composer.focus();
    if (getOutcome() === "done") changeCase("wait");
    else if (getOutcome() === "reopened") markAsThanks();
  });
  show();
}

function show() {
  const outcome = getOutcome();
  const isClosed = outcome === "done";
  bar.hidden = outcome === null;
  setText(byId("thanks-text", HTMLElement), t(isClosed ? "thanks.stays_done" : "thanks.reopened"));
  setText(button, t(isClosed ? "thanks.needs_answer" : "thanks.close"));
}

/** @returns {"done" | "reopened" | null} null if there is nothing to correct */
function getOutcome() {
  const { newest, case: current } = roster.summary(chat.name ?? "");
  const { closedAt } = entries;
  if (!closedAt || newest?.sender !== chat.name || newest.createTime < closedAt) return null;
  if (roster.isDoneAfter(newest)) return "done";
  const later = chat.messages.filter(({ createTime }) => createTime > closedAt);
  const mayBeThanks = later.every(
    ({ sender, msg }) => sender === chat.name && !isQuestion(msg) && !NEW_REQUEST.test(msg),
  );
  return later.length > 0 && mayBeThanks && current?.waitingSince ? "reopened" : null;
}
