/**
 * Watches which rows of the open conversation come on screen, and shows an unseen one instead of
 * sending a letter. The node checks for rows that have not reached this page.
 *
 * @typedef {import("./rows.js").Row} Row
 * @typedef {import("./rows.js").Seen} Seen
 */

import { locateFirstLines } from "../../chat/first-lines.js";
import { desk } from "../../chat/session.js";
import { staffName } from "../../shell/staff-name.js";
import { tabStorage } from "../../ui/browser/storage.js";
import { isPageVisible } from "../../ui/browser/visibility.js";
import { byId, make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import {
  account,
  actionPause,
  chat,
  currentCase,
  entries,
  ownMessages,
  renderers,
  team,
} from "../components.js";
import { areDefaultsLoading } from "../letters/defaults.js";
import { getOpenLetter } from "../letters/open-letter.js";
import { letterStore } from "../letters/state/desk-store.js";
import { conversationClosed, conversationOpened, letterChanged } from "../state/signals.js";
import { colleagueAnswers } from "../writing/colleague-answers.js";
import { SeenMemory } from "./memory.js";
import { isBeyond, listRows, nameNewest } from "./rows.js";

const SETTLE_MS = 500; // for the parts above and below the thread to take their room

const user = account?.user ?? desk;
const storageKey = `zmqchat-seen/${user}`;
const log = byId("log", HTMLElement);
const line = make("p", "answered-first");
const memory = new SeenMemory(() => performance.now(), {
  load: () => tabStorage.get(storageKey).split("\n"),
  save: (ids) => tabStorage.set(storageKey, ids.join("\n")),
});
/** @type {Map<string, Seen>} what the last Send named, by conversation */
const lastNamed = new Map();
/** @type {Map<string, {reason: string, count: number}>} the refusals whose row is not shown yet, by conversation */
const refusals = new Map();
/** @type {import("../../chat/bubble.js").Entry[]} */
let cards = [];
let isPositioned = false;
let isSettled = false;
let settleTimer = 0;

export function activateSeen() {
  line.id = "unseen-line";
  line.classList.add("for-answer");
  line.setAttribute("role", "alert");
  byId("answered-first", HTMLElement).before(line);
  log.addEventListener("scroll", update);
  document.addEventListener("visibilitychange", update);
  new ResizeObserver(() => requestAnimationFrame(update)).observe(log);
  renderers.push(update);
  byId("text", HTMLElement).addEventListener("input", () => memory.resume()); // typing is deliberate
  letterChanged.subscribe(() => {
    if (!isSettled) requestAnimationFrame(update); // its defaults may have loaded without a render
  });
  conversationOpened.subscribe(reset);
  conversationClosed.subscribe(reset);
  letterStore.onNotice(({ kind, id, error, count = 1 }) => {
    if (kind === "refused" && error?.code === "unseen")
      onRefused(id, error.reason ?? "mail", count);
  });
}

/**
 * @param {typeof cards} shown the open conversation's messages, which are about to be drawn
 * @param {boolean} hasPosition false while the thread may still jump to the first open question
 */
export function followThread(shown, hasPosition) {
  cards = shown;
  isPositioned = hasPosition;
  requestAnimationFrame(update);
}

/** @returns {Seen | null} null if the answer must not be sent yet; the agent sees why */
export function confirmSeen() {
  if (memory.isPaused) return null;
  const rows = look();
  const unseen = memory.findUnseen(rows);
  refusals.delete(chat.name ?? "");
  if (unseen) {
    showLine(unseen.kind, unseen.name);
    reveal(unseen, rows);
    return null;
  }
  const seen = { ...nameNewest(getLoaded()), own: letterStore.nameSends(chat.name) };
  lastNamed.set(chat.name ?? "", seen);
  line.replaceChildren();
  return seen;
}

/** Before a case is closed or snoozed, show an unseen mail. Return whether there was one. */
export function revealUnseenMail() {
  if (getOpenLetter() === null) return false;
  const mails = look().filter(({ kind }) => kind === "mail");
  const unseen = memory.findUnseen(mails);
  if (unseen) reveal(unseen, mails);
  return unseen !== undefined;
}

function reset() {
  cards = [];
  isPositioned = false;
  isSettled = false;
  stopSettling();
  line.replaceChildren();
  memory.resume();
}

function update() {
  const conversation = chat.name;
  if (conversation === null || !isPageVisible()) return;
  if (getOpenLetter() === null && !cards.some(({ seqs }) => seqs)) return; // a live chat
  line.hidden = !isAnswerShown();
  if (!letterStore.findAnswer(conversation)) dropWarning(conversation);
  else if (!line.hidden) showRefusal(conversation);
  if (isPositioned && !areDefaultsLoading()) settleTimer ||= setTimeout(onSettled, SETTLE_MS);
  else stopSettling(); // the editor may ask for its defaults just after the thread has its position
  // While a conversation opens, the thread jumps and the editor grows, so later rows only flash by.
  look(isSettled ? Infinity : 1);
}

function stopSettling() {
  clearTimeout(settleTimer);
  settleTimer = 0;
}

function onSettled() {
  isSettled = true;
  update();
}

/** A forward may be open instead, or a phone may show the lists. */
function isAnswerShown() {
  return getOpenLetter()?.content.kind === "answer" && byId("chat", HTMLElement).clientHeight > 0;
}

/** @param {string} conversation */
function dropWarning(conversation) {
  refusals.delete(conversation);
  line.replaceChildren();
}

/** Record which rows are on screen, and return them all. */
function look(maxRows = Infinity) {
  const rows = getRows();
  memory.look(rows.slice(0, maxRows), hasBeenOnScreen, getWritingSince());
  return rows;
}

function getRows() {
  return listRows(getLoaded(), {
    user,
    isOwn: (message) => ownMessages.has(message),
    writingSince: getWritingSince(),
  });
}

function getWritingSince() {
  const letter = getOpenLetter();
  return letter && letter.status !== "blank" ? letter.startedAt : Infinity;
}

/** @returns {import("./rows.js").Loaded} */
function getLoaded() {
  const bySeq = new Map(chat.messages.map((message) => [message.seq, message]));
  const parts = cards.map(({ seq, seqs = [seq] }) => seqs.flatMap((one) => bySeq.get(one) ?? []));
  return {
    cards: parts.filter((messages) => messages.length > 0),
    entries: entries.all,
    held: (colleagueAnswers.key === chat.name && colleagueAnswers.data) || [],
    case: currentCase(),
  };
}

/** @param {Row} row */
function hasBeenOnScreen({ id, kind, seq, entry, held }) {
  if (held) return byId("colleagues-scheduled", HTMLElement).clientHeight > 0;
  const item = log.querySelector(seq ? `li[data-seq="${seq}"]` : `li[data-key="entry ${entry}"]`);
  if (item === null) return false;
  // A conversation may open below answers and chat messages, but never below an open mail.
  const mayBePassed = kind === "mail" ? !item.matches(".letter") : kind !== "note";
  const places = locateFirstLines(item, log);
  const areShown = places.map((place) => place === "inside" || (place === "above" && mayBePassed));
  return memory.addLines(id, areShown);
}

/**
 * @param {string} id the letter's
 * @param {string} reason
 * @param {number} count of the answers that have returned
 */
function onRefused(id, reason, count) {
  const conversation = letterStore.get(id)?.content.conversation;
  if (!conversation) return;
  refusals.set(conversation, { reason, count });
  if (conversation === chat.name) {
    memory.pause();
    actionPause.start();
    entries.open(conversation);
    colleagueAnswers.refresh();
    update();
  }
}

/**
 * The refusal can overtake the event with its row, so the line may come first.
 * @param {string} conversation
 */
function showRefusal(conversation) {
  const { reason, count } = refusals.get(conversation) ?? {};
  if (reason === undefined) return;
  if (!line.hasChildNodes()) showLine(reason, "", count);
  if (!isPositioned) return;
  if (reason === "own_answer") {
    refusals.delete(conversation);
    return chat.scrollToEnd();
  }
  const rows = getRows();
  const named = lastNamed.get(conversation); // unknown after a reload
  const candidates = rows.filter(({ kind }) => kind === reason);
  const row = named ? candidates.find((one) => isBeyond(one, named)) : candidates.at(-1);
  if (row === undefined) return;
  refusals.delete(conversation);
  showLine(row.kind, row.name, count);
  reveal(row, rows);
}

/**
 * @param {Row} row
 * @param {Row[]} rows
 */
function reveal(row, rows) {
  byId("chat", HTMLElement).classList.remove("is-writing"); // on a phone, the letter hides the thread
  if (row.seq) chat.goTo(row.seq);
  else if (row.entry) chat.goToRow(`entry ${row.entry}`);
  memory.onWarned(row, rows);
  actionPause.start();
}

/**
 * @param {string} kind
 * @param {string} author "" if it is unknown
 */
function showLine(kind, author, count = 1) {
  const title = make("b", "", describe(kind, author));
  line.hidden = false;
  line.replaceChildren(make("span", "", title, " ", describeUnsent(count)));
}

/** @param {number} count */
export function describeUnsent(count) {
  return count > 1 ? t("letter.several_unsent", { count }) : t("composer.send_anyway");
}

/**
 * @param {string} kind
 * @param {string} author
 */
function describe(kind, author) {
  const name = author && author !== desk ? staffName(author) : t("composer.colleague");
  if (kind === "own_answer") return t("refused.own_answer");
  if (kind === "note") return t("composer.unseen_note", { name });
  if (kind === "answer") return t("composer.unseen_answer", { name });
  if (kind !== "takeover") return t("refused.unread");
  const assignee = team?.isMine(currentCase()) ? "" : team?.assigneeName(currentCase());
  return t("composer.taken_over", { name: assignee || name });
}
