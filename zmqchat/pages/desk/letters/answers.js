/**
 * Begins the open conversation's answer, and addresses it.
 *
 * @typedef {import("./state/entry.js").Letter} Letter
 */

import { chat } from "../components.js";
import { warnOfRoute } from "../writing/route-guard.js";
import { isEditable } from "./open-letter.js";
import { getSession } from "./sessions.js";
import { isSame } from "./state/content.js";
import { letterStore } from "./state/desk-store.js";

/** @param {string | null} conversation list its answers, oldest first */
export function listAnswers(conversation) {
  return letterStore
    .list()
    .filter(({ content }) => content.kind === "answer" && content.conversation === conversation);
}

/** @param {Partial<Letter["content"]>} [fields] */
export function beginAnswer(fields = {}) {
  // The loaded route may not have the Cc of an answer that is on its way.
  const sent = listAnswers(chat.name).filter((one) => !isEditable(one));
  const { to, cc, replyRoute } = sent.at(-1)?.content ?? {};
  const letter = letterStore.begin({
    to,
    cc,
    replyRoute,
    ...fields,
    kind: "answer",
    conversation: chat.name,
  });
  getSession(letter.id).hasDefaultQuote = letter.content.quote;
  return letter;
}

/**
 * Address an answer like the mail that it answers. A copy that the agent has removed stays out, and
 * one that she has added does not move on to another mail.
 * @param {Letter} answer
 * @param {import("../conversation/channels.js").Channel} channel
 */
export function followRoute({ id, content, status }, { to, copies, replyRoute, threads }) {
  const session = getSession(id);
  const answered = threads
    .flatMap(({ parts }) => parts)
    .find((one) => one.replyRoute === content.replyRoute);
  const before = session.routeCopies ?? (content.to ? (answered?.copies ?? copies) : []);
  const isSameMail = replyRoute === content.replyRoute;
  const kept = content.cc.filter(
    (one) => copies.includes(one) || (isSameMail && !before.includes(one)),
  );
  const added = copies.filter((one) => !before.includes(one));
  const cc = [...new Set([...kept, ...added])];
  session.routeCopies = copies;
  // Other answers change the route's Cc too, but a written letter follows only another mail.
  const isWritten = status !== "blank" || session.isTouched;
  if (isWritten && to === content.to && isSameMail) return;
  letterStore.change(id, { to, cc, replyRoute }, { isDefault: true });
  if (status !== "blank" && content.to && !isSame([to, cc], [content.to, content.cc]))
    warnOfRoute();
}
