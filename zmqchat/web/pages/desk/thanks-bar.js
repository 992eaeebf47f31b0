/** Shows whether a message after "Done" was taken as thanks, and lets the agent correct that. */

import { byId, setText } from "../ui/dom.js";
import { t } from "../i18n.js";
import { changeCase, markAsThanks } from "./case-actions.js";
import { chat, entries, isReadOnly, renderers, roster } from "./components.js";

const bar = byId("thanks", HTMLElement);
const button = byId("thanks-correct", HTMLButtonElement);

export function activateThanksBar() {
  renderers.push(show);
  // The history loads without a render of the desk.
  new MutationObserver(show).observe(byId("log", HTMLElement), { childList: true, subtree: true });
  button.hidden = isReadOnly;
  button.addEventListener("click", ({ detail }) => {
    if (detail > 1) return; // a double click must not act on the next conversation
    chat.composer.focus();
    if (decision() === "kept") changeCase("wait");
    else if (decision() === "reopened") markAsThanks();
  });
  show();
}

function show() {
  const decided = decision();
  const isKept = decided === "kept";
  bar.hidden = decided === null;
  setText(byId("thanks-text", HTMLElement), t(isKept ? "thanks.kept" : "thanks.reopened"));
  setText(button, t(isKept ? "thanks.queue" : "thanks.close"));
}

/** @returns {"kept" | "reopened" | null} null if there is nothing to correct */
function decision() {
  const { newest, case: current } = roster.summary(chat.name ?? "");
  const { closedAt } = entries;
  if (!closedAt || newest?.sender !== chat.name || newest.createTime < closedAt) return null;
  if (roster.isDoneAfter(newest)) return "kept";
  const since = chat.messages.filter(({ createTime }) => createTime > closedAt);
  const mayBeThanks = since.every(({ sender, msg }) => sender === chat.name && !/[?？؟]/.test(msg));
  return since.length > 0 && mayBeThanks && current?.waitingSince ? "reopened" : null;
}
