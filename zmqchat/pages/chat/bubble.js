/**
 * Renders one message: a list item with its author, text, time and delivery status.
 *
 * A message is "stored" once a node has saved it, and "unsent" until then.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 * @typedef {import("../client/unsent.js").Unsent} Unsent
 * @typedef {import("./display-names.js").DisplayNames} DisplayNames
 *
 * @typedef {Unsent["state"] | "unanswered" | "lost"} DeliveryState A message is "unanswered" if no
 *   node has acknowledged it in time, and "lost" if its file was lost in a page reload.
 *
 * @typedef {object} View The context for rendering messages from the user's point of view.
 * @property {string} desk the desk's account
 * @property {string} side the account that the user sends from: the customer's or the desk's
 * @property {string | null} agent display name of the signed-in agent
 * @property {DisplayNames} names
 * @property {import("./attachment.js").FileSource} files
 * @property {(seq: number) => Message | undefined} findQuoted
 * @property {number} otherReadSeq seq up to which the other side has read
 * @property {import("../ui/i18n.js").Key} [noticeRemark] follows a notice's author, only at the desk
 *
 * @typedef {object} Entry A message in the thread, stored or unsent.
 * @property {string} key
 * @property {string} author the author's display name
 * @property {string} account the author's account
 * @property {string | null} picture URL of the agent's picture, available only on the agents' page
 * @property {boolean} isFromDesk
 * @property {boolean} isOwn whether it was sent from the account `View.side`
 * @property {string} text "" for a file without a caption
 * @property {boolean} formatted
 * @property {string[]} [buttons] the labels to list below the text, for agents
 * @property {import("./attachment.js").Attachment | null} attachment
 * @property {import("./quote.js").Quote | null} quote
 * @property {number} version incremented by each edit
 * @property {boolean} withdrawn
 * @property {boolean} [isErased] whether it was withdrawn by the erasure of another customer
 * @property {boolean} hasHistory whether the user can open its earlier versions
 * @property {number} seq 0 until the message is stored, and for a message of another conversation
 * @property {Date} date when the message was stored or, if unsent, written
 * @property {DeliveryState | "stored"} state
 * @property {boolean} isRead whether this user sent it, and the other side has read it
 * @property {string} status delivery status text
 * @property {"warning" | "alarm"} [tone] set if the status reports a problem
 * @property {string} [icon] the name of the status's icon
 * @property {{action: string, label: string}[]} [remedies] buttons after the status
 * @property {string} clientId "" once the message is stored
 * @property {number | null} afterSeq for an unsent message, the seq of the message above it; null
 *   to show the unsent message last
 * @property {string} [group] messages that differ in this are never grouped
 * @property {(item: HTMLElement, entry: Entry) => void} [draw] renders it as an e-mail's card, not as a bubble
 * @property {(item: HTMLElement) => void} [decorate] runs after each render
 * @property {number[]} [seqs] all messages of an e-mail
 * @property {boolean} [isFolded]
 * @property {boolean} [isStart] whether the conversation opens here
 */

import { withoutButtonLabels } from "../client/buttons.js";
import {
  getCaption,
  makeAttachment,
  storedAttachment,
  unsentAttachment,
  updateAttachment,
} from "./attachment.js";
import { readTimeLast } from "./row-focus.js";
import { isMostlyRightToLeft, orderNumbers } from "../ui/direction.js";
import { make, setText } from "../ui/dom.js";
import { makeAvatar, updateAvatar } from "../ui/avatar.js";
import { describeErrorCode } from "../net/failures.js";
import { MARK } from "./formatting/parse.js";
import { renderFormatted } from "./formatting/render.js";
import { linkify } from "./links.js";
import { authorName, displayText, getQuote, isAuthor, isErased, makeQuote, updateQuote } from "./quote.js";
import { UPLOAD_LOST } from "../client/unsent.js";
import { dateFormatter, t, currentLanguage } from "../ui/i18n.js";

/** @type {Readonly<Record<DeliveryState, (unsent: Unsent) => string>>} */
const STATUS_TEXTS = Object.freeze({
  uploading: () => t("message.uploading"),
  waiting: () => t("message.waiting"),
  sending: () => t("message.sending"),
  unanswered: () => t("message.unsent"),
  refused: ({ refusal, refusalText }) =>
    t("message.refused", { reason: describeErrorCode(refusal, refusalText) }),
  lost: () => t("message.lost"),
});

/** @type {Readonly<Record<string, readonly string[]>>} the actions offered in each state */
const ACTIONS_BY_STATE = Object.freeze({
  uploading: ["cancel"],
  unanswered: ["retry", "discard"],
  refused: ["retry", "edit", "discard"],
  lost: ["edit", "discard"],
});

/** @type {Readonly<Record<string, import("../ui/i18n.js").Key>>} */
const ACTION_LABELS = Object.freeze({
  retry: "message.retry",
  edit: "message.edit",
  cancel: "message.cancel",
  discard: "message.discard",
  edited: "message.edited",
  original: "message.original",
});

/**
 * @param {Message} message
 * @param {View} view
 * @returns {Entry}
 */
export function storedEntry(message, view) {
  const { side, desk, names, files, otherReadSeq } = view;
  const { version = 0, withdrawn = false, buttons } = message;
  const author = message.agent !== null && isAuthor(message, view) ? t("message.you") : authorName(message, view);
  const text = buttons ? withoutButtonLabels(message) : getCaption(message);
  const isNotice = message.interim && message.agent !== null; // so its customer may still wait
  const remark = isNotice && view.noticeRemark;
  return {
    key: String(message.seq),
    author: remark ? `${author} · ${t(remark)}` : author,
    account: message.sender,
    picture: names.agentPicture(message.agent),
    isFromDesk: message.sender === desk,
    isOwn: message.sender === side,
    text: withdrawn ? displayText(message) : text,
    buttons: side === desk ? buttons : undefined,
    formatted: !withdrawn && Boolean(message.formatted),
    attachment: storedAttachment(message, files),
    quote: withdrawn ? null : getQuote(message.replyTo, view),
    version,
    withdrawn,
    isErased: isErased(message),
    hasHistory: version > 0 && side === desk && !isErased(message),
    seq: message.seq,
    date: new Date(message.createTime),
    state: "stored",
    isRead: message.sender === side && message.seq <= otherReadSeq,
    status: message.wantsPerson ? t("buttons.wants_person") : "",
    clientId: "",
    afterSeq: null,
  };
}

/**
 * @param {Unsent} unsent
 * @param {View} view
 * @returns {Entry}
 */
export function unsentEntry(unsent, view) {
  const { desk, agent, names, files } = view;
  const state = getState(unsent);
  return {
    key: unsent.clientId,
    author: t("message.you"),
    account: unsent.sender,
    picture: names.agentPicture(agent),
    isFromDesk: unsent.sender === desk,
    isOwn: true,
    text: unsent.msg,
    formatted: Boolean(unsent.formatted),
    attachment: unsentAttachment(unsent, files),
    quote: getQuote(unsent.replyTo, view),
    version: 0,
    withdrawn: false,
    hasHistory: false,
    seq: 0,
    date: new Date(unsent.writtenAt),
    state,
    isRead: false,
    status: STATUS_TEXTS[state](unsent),
    clientId: unsent.clientId,
    afterSeq: unsent.after ?? null,
  };
}

/**
 * @param {Unsent} unsent
 * @returns {DeliveryState}
 */
function getState({ state, isOverdue, refusal }) {
  if (state === "refused") return refusal === UPLOAD_LOST ? "lost" : "refused";
  return isOverdue ? "unanswered" : state;
}

/**
 * Label our newest message as "sent", and the newest one that the other side has read as "read".
 * @param {Entry[]} entries in order; changed in place
 */
export function addReceipts(entries) {
  const own = entries.filter((entry) => entry.isOwn && entry.seq > 0).reverse();
  const newest = own[0];
  const newestRead = own.find(({ isRead }) => isRead);
  for (const entry of new Set([newest, newestRead])) {
    if (!entry) continue;
    const receipt = t(entry.isRead ? "message.read" : "message.sent");
    entry.status = entry.status ? `${entry.status} · ${receipt}` : receipt;
  }
}

/** @param {Entry} entry */
export function makeBubble(entry) {
  const time = make("time");
  const byline = make("p", "by", make("bdi", "author"), time);
  const footer = make("p", "foot", make("span", "note"));
  const attachment = entry.attachment ? [makeAttachment(entry.attachment)] : [];
  const labels = entry.buttons ? [makeButtonLabels(entry.buttons)] : [];
  const bubble = make("li", "message", makeAvatar(), byline, ...attachment, ...makeText(entry), ...labels, footer);
  readTimeLast(bubble, time);
  return bubble;
}

/** @param {string[]} labels */
function makeButtonLabels(labels) {
  const list = make("ul", "button-labels", ...labels.map((label) => make("li", "", make("bdi", "", label))));
  list.setAttribute("aria-label", t("buttons.label"));
  return list;
}

// Longer texts start collapsed: a message can have thousands of lines.
const MAX_LINES = 40;
export const MAX_CHARS = 4000;

/**
 * @param {Pick<Entry, "text" | "formatted">} entry
 * @returns {HTMLElement[]} the text, plus an expand button if it is collapsed
 */
export function makeText({ text, formatted }, maxLines = MAX_LINES) {
  const end = findCollapsedLength(text, maxLines);
  const hasMarkup = formatted || text.includes(MARK);
  const paragraph = hasMarkup
    ? make("div", "text", renderFormatted(text, formatted, end))
    : orderNumbers(make("p", "text", ...formatText(text.slice(0, end))));
  if (end === text.length) return [paragraph];
  const moreButton = makeMoreButton(paragraph, () => {
    paragraph.querySelector(".formatted")?.remove(); // its last list or style may continue
    return hasMarkup
      ? renderFormatted(text, formatted)
      : orderNumbers(make("span", "", ...formatText(text.slice(end))));
  });
  return [paragraph, moreButton];
}

/**
 * @param {HTMLElement} paragraph
 * @param {() => HTMLElement} makeRest
 */
export function makeMoreButton(paragraph, makeRest) {
  const moreButton = makeActionButton("more");
  setText(moreButton, t("message.more"));
  moreButton.addEventListener("click", () => {
    const rest = makeRest();
    rest.tabIndex = -1;
    paragraph.append(rest);
    rest.focus({ preventScroll: true });
    moreButton.remove();
  });
  return moreButton;
}

/** @param {string} text */
function formatText(text) {
  const lines = text.split(/^/m);
  if (text.length > MAX_CHARS || !lines.some(isMostlyRightToLeft)) return linkify(text);
  return lines.map((line) => make("span", isMostlyRightToLeft(line) ? "rtl" : "", ...linkify(line)));
}

/**
 * @param {string} text
 * @param {number} maxLines
 * @returns {number} the length of the text that is shown before the user expands it
 */
function findCollapsedLength(text, maxLines) {
  let end = 0;
  for (let lines = 0; lines < maxLines && end < text.length; lines += 1) {
    end = text.indexOf("\n", end) + 1 || text.length;
  }
  if (end <= MAX_CHARS) return end;
  const space = text.lastIndexOf(" ", MAX_CHARS) + 1; // split only very long words
  if (space > MAX_CHARS / 2) return space;
  return MAX_CHARS + Number(/^[\uDC00-\uDFFF]/.test(text.slice(MAX_CHARS, MAX_CHARS + 1)));
}

/**
 * @param {HTMLElement} bubble
 * @param {Entry} entry
 * @param {boolean} isGrouped whether it is grouped with the previous message
 */
export function updateBubble(bubble, entry, isGrouped) {
  const key = renderKey(entry, isGrouped);
  if (renderKeys.get(bubble) === key && entry.attachment === null) return;
  renderKeys.set(bubble, key);
  if (entry.version > 0) showEdit(bubble, entry);
  showQuote(findChild(bubble, ".text"), entry);
  bubble.dataset.seq = String(entry.seq);
  bubble.dataset.state = entry.state;
  bubble.dataset.clientId = entry.clientId;
  bubble.dataset.read = String(entry.isRead);
  bubble.classList.toggle("own", entry.isOwn);
  bubble.classList.toggle("continued", isGrouped);
  const { account, author: displayName, picture } = entry;
  const person = entry.isFromDesk && !picture ? null : { account, displayName, picture };
  updateAvatar(findChild(bubble, ".avatar"), person);
  setText(findChild(bubble, ".author"), entry.author);
  if (entry.state === "stored") showTime(bubble, entry.date);
  const moreButton = /** @type {HTMLElement | null} */ (bubble.querySelector("[data-action=more]"));
  if (moreButton) setText(moreButton, t("message.more"));
  showStatus(bubble, entry);
  if (entry.attachment) updateAttachment(findChild(bubble, ".attachment"), entry.attachment);
}

/**
 * @param {HTMLElement} bubble
 * @param {Entry} entry
 */
export function showStatus(bubble, entry) {
  const hasFailed = ["unanswered", "refused", "lost"].includes(entry.state);
  const status = findChild(bubble, ".note");
  // Interrupt a screen reader only for failures.
  if (hasFailed) status.setAttribute("role", "alert");
  else status.removeAttribute("role");
  setText(status, entry.status);
  status.dataset.tone = entry.tone ?? "";
  status.dataset.icon = entry.icon ?? "";
  showActions(findChild(bubble, ".foot"), getActions(entry), entry.remedies);
}

/**
 * @param {HTMLElement} bubble
 * @param {Entry} entry an edited or withdrawn message
 */
function showEdit(bubble, entry) {
  const { version, text, withdrawn, hasHistory } = entry;
  const footer = findChild(bubble, ".foot");
  if (bubble.dataset.version !== String(version)) {
    bubble.dataset.version = String(version);
    for (const old of bubble.querySelectorAll(".text, [data-action=more], .edited, .button-labels")) old.remove();
    footer.before(...makeText(entry));
    footer.prepend(make("span", "edited"));
  }
  setText(findChild(footer, ".edited"), withdrawn || hasHistory ? "" : t("message.edited"));
  if (!withdrawn) return;
  bubble.classList.add("withdrawn");
  bubble.querySelector(".attachment")?.remove();
  setText(findChild(bubble, ".text"), text); // the language may have changed
}

/**
 * @param {HTMLElement} paragraph
 * @param {Entry} entry
 */
function showQuote(paragraph, { quote, text }) {
  const existing = paragraph.querySelector("button");
  paragraph.hidden = text === "" && !quote;
  if (!quote) return existing?.remove();
  updateQuote(existing ?? paragraph.insertBefore(makeQuote("button"), paragraph.firstChild), quote);
}

/** @param {Entry} entry */
function getActions({ hasHistory, withdrawn, state, remedies = [] }) {
  const actions = hasHistory ? [withdrawn ? "original" : "edited"] : (ACTIONS_BY_STATE[state] ?? []);
  return [...remedies.map(({ action }) => action), ...actions];
}

/**
 * The last render key of each bubble. Updates are expensive and few bubbles change between renders.
 *
 * @type {WeakMap<HTMLElement, string>}
 */
const renderKeys = new WeakMap();

/**
 * Return the render key: the mutable values that affect a bubble, except its attachment.
 * @param {Entry} entry
 * @param {boolean} isGrouped
 */
function renderKey(entry, isGrouped) {
  const { account, author, isFromDesk, clientId, date, status, isOwn, isRead, seq, state } = entry;
  const values = [isFromDesk, isOwn, isRead, isGrouped, seq, +date, entry.picture, entry.version];
  const receipt = [status, entry.remedies?.map(({ action }) => action)];
  if (entry.quote) values.push(...Object.values(entry.quote));
  return [currentLanguage(), state, clientId, account, author, receipt, ...values].join("\n");
}

/**
 * Show one button per action. Buttons are created on demand, because most messages need none.
 * @param {HTMLElement} footer
 * @param {readonly string[]} actions
 * @param {Entry["remedies"]} remedies
 */
function showActions(footer, actions, remedies = []) {
  const existing = [...footer.querySelectorAll("button")];
  if (existing.map(({ dataset }) => dataset.action).join() !== actions.join()) {
    for (const button of existing) button.remove();
    footer.append(...actions.map(makeActionButton));
  }
  for (const button of footer.querySelectorAll("button")) {
    const key = ACTION_LABELS[button.dataset.action ?? ""];
    const remedy = remedies.find(({ action }) => action === button.dataset.action);
    setText(button, key ? t(key) : (remedy?.label ?? ""));
  }
}

/** @param {string} action */
function makeActionButton(action) {
  const button = make("button", "quiet");
  button.type = "button";
  button.dataset.action = action;
  return button;
}

/**
 * @param {HTMLElement} bubble
 * @param {Date} date
 */
function showTime(bubble, date) {
  const time = /** @type {HTMLTimeElement} */ (findChild(bubble, "time"));
  time.dateTime = date.toISOString();
  setText(time, formatTime(date));
  // Screen readers would say a lasting tooltip with every message.
  bubble.onpointerenter = () => (bubble.title = formatDateTime(date));
  bubble.onpointerleave = () => bubble.removeAttribute("title");
}

const formatTime = dateFormatter({ timeStyle: "short" });
const formatDateTime = dateFormatter({ dateStyle: "full", timeStyle: "long" });

/**
 * @param {HTMLElement} bubble
 * @param {string} selector
 * @returns {HTMLElement}
 */
function findChild(bubble, selector) {
  return /** @type {HTMLElement} */ (bubble.querySelector(selector));
}
