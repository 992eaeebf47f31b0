/**
 * Draws one e-mail as a card: its people, text, files, delivery status and menu.
 *
 * @typedef {import("../../chat/bubble.js").Entry} Entry
 * @typedef {import("./cards.js").MailCard} MailCard
 */

import { listMessageActions } from "../../chat/actions/message-actions.js";
import { focusRow, readTimeLast } from "../../chat/row-focus.js";
import { makeText, showStatus } from "../../chat/bubble.js";
import { toDateKey } from "../../chat/days.js";
import { plainText } from "../../chat/formatting/parse.js";
import { serverDate } from "../../client/clock.js";
import { icon, make } from "../../ui/dom.js";
import { currentLanguage, dateFormatter, t } from "../../ui/i18n.js";
import { makeMenuItem, Menu } from "../../ui/menu.js";
import { chat, noteForm } from "../components.js";
import { joinParts } from "../conversation/channels.js";
import { printConversation } from "../conversation/print.js";
import { describeAddresses, describeRecipients } from "./headers.js";
import { makeExtras, onResized } from "./card-extras.js";
import { makeOmissions } from "./card-omissions.js";
import { MAX_LINES, makeReceivedText } from "./card-text.js";
import { listPlacedFiles, readLayout } from "./layout.js";
import { describeSentTime, openOriginal } from "./original.js";

const LATE_MS = 30 * 60_000; // a mail that took longer also shows the sender's time
const RECENT_MS = 6 * 24 * 3600_000;
const MAX_LISTED_RECIPIENTS = 5;
const MAX_PREVIEW_CHARS = 200;
const SALUTATION = /^.{1,40},\n\s*(?=\S)/;

const formatToday = dateFormatter({ timeStyle: "short" });
const formatRecent = dateFormatter({ weekday: "short", hour: "numeric", minute: "2-digit" });
const formatFull = dateFormatter({ dateStyle: "medium", timeStyle: "short" });

/** @type {WeakMap<HTMLElement, CardView>} */
const views = new WeakMap();
let menuCount = 0;

/**
 * @param {HTMLElement} item
 * @param {Entry} entry
 * @param {MailCard} card
 */
export function drawCard(item, entry, card) {
  const view = views.get(item) ?? new CardView(item);
  views.set(item, view);
  view.show(entry, card);
}

class CardView {
  #item;
  #summary = make("button", "letter-summary");
  #people = make("p", "letter-people");
  #menuButton = make("button", "quiet letter-menu", icon("ellipsis"));
  #foot = make("p", "foot", make("span", "note"));
  /** @type {HTMLElement[]} */
  #body = [];
  /** @type {() => HTMLElement[]} */
  #makeMenuItems = () => [];
  #headKey = "";
  #bodyKey = "";
  #isOpened = false;

  /** @param {HTMLElement} item */
  constructor(item) {
    this.#item = item;
    item.className = "message letter";
    const head = make("div", "letter-head", this.#people, this.#menuButton);
    item.append(this.#summary, head, this.#foot);
    this.#summary.setAttribute("aria-expanded", "false");
    this.#summary.onclick = () => {
      this.#isOpened = true;
      item.classList.remove("folded");
      focusRow(item);
      onResized(item);
    };
    menuCount += 1;
    this.#menuButton.id = `letter-menu-${menuCount}`;
    this.#menuButton.setAttribute("aria-haspopup", "menu");
    // A tab stop only from within the card, so that Shift+Tab from the field reaches the row first.
    this.#menuButton.tabIndex = -1;
    item.addEventListener("focusin", () => this.#menuButton.removeAttribute("tabindex"));
    item.addEventListener("focusout", () => this.#menuButton.setAttribute("tabindex", "-1"));
    this.#menuButton.addEventListener("click", () => this.#createMenu().open(), { once: true });
  }

  #createMenu() {
    const list = this.#item.appendChild(make("div"));
    return new Menu(this.#menuButton, list, () => list.replaceChildren(...this.#makeMenuItems()));
  }

  /**
   * @param {Entry} entry
   * @param {MailCard} card
   */
  show(entry, card) {
    const { classList, dataset } = this.#item;
    const { mail, parts, subject } = card;
    this.#isOpened ||= this.#item.hasAttribute("aria-current");
    const staysOpen = this.#isOpened || entry.tone || mail?.kind === "forward";
    const isFolded = classList.toggle("folded", Boolean(entry.isFolded && !staysOpen));
    classList.toggle("awaits-envelope", card.awaitsEnvelope);
    classList.toggle("own", entry.isOwn);
    classList.toggle("withdrawn", entry.withdrawn);
    Object.assign(dataset, { seq: entry.seq, state: entry.state });
    this.#makeMenuItems = () => makeMenuItems(entry, card);
    showStatus(this.#item, entry);

    const bodyKey = [
      currentLanguage(),
      mail?.id,
      parts.length,
      entry.version,
      card.text.length,
      subject,
    ].join();
    if (bodyKey !== this.#bodyKey) {
      for (const old of this.#body) old.remove();
      this.#body = makeBody(entry, card);
      this.#foot.before(...this.#body);
    }
    const addresses = describePeople(entry, card);
    const headKey = [bodyKey, entry.author, addresses, isFolded, toDateKey(serverDate())].join();
    if (headKey !== this.#headKey) {
      const line = make("span", "addresses", addresses, " ", makeDoubt(entry, card));
      const time = makeTime(entry.date);
      this.#people.replaceChildren(make("bdi", "author", entry.author), line, time);
      if (isFolded) this.#item.removeAttribute("aria-owns");
      else readTimeLast(this.#item, time);
      this.#summary.replaceChildren(...(isFolded ? makeSummary(entry, card) : []));
      this.#menuButton.setAttribute("aria-label", t("email.actions"));
    }
    [this.#headKey, this.#bodyKey] = [headKey, bodyKey];
  }
}

/**
 * @param {Entry} entry
 * @param {MailCard} card
 */
function makeBody(entry, card) {
  const { subject, parts, mail } = card;
  const layout = readLayout(card);
  // Each part of an answer has its own format.
  const texts =
    entry.isOwn && !mail
      ? parts.flatMap((part) => (part.text ? makeText(part, MAX_LINES) : []))
      : makeReceivedText(card, layout);
  const placed = layout ? listPlacedFiles(layout).map((file) => parts[0].seq + file) : [];
  const extras = makeExtras(card, placed);
  const { above, below } = makeOmissions(card, layout);
  extras.append(...below);
  const heading = subject ? [make("p", "letter-subject", make("bdi", "", subject))] : [];
  return [...heading, ...above, ...texts, extras];
}

/**
 * @param {Entry} entry
 * @param {MailCard} card
 */
function makeSummary({ author, date }, { text, parts }) {
  const msg = text.slice(0, MAX_PREVIEW_CHARS).replace(SALUTATION, "");
  const preview =
    plainText({ msg, formatted: parts[0].formatted }) || parts[0].attachment?.file.name;
  return [make("bdi", "", author), make("bdi", "", preview ?? ""), makeTime(date)];
}

/**
 * @param {Entry} entry
 * @param {MailCard} card
 */
function describePeople({ author, isOwn, date }, { mail, sent }) {
  if (!mail) return sent ? describeRecipients([sent.to], sent.copies, sent.blindCopies) : "";
  if (isOwn) return describeRecipients(mail.to, mail.cc);
  const { sender, sentTime } = mail;
  const { via, to, cc } = describeAddresses(mail, MAX_LISTED_RECIPIENTS);
  const late = sentTime && +date - Date.parse(sentTime) > LATE_MS && describeSentTime(sentTime);
  return joinParts(sender?.address !== author && sender?.address, via, to, cc, late);
}

/**
 * @param {Entry} entry
 * @param {MailCard} card
 */
function makeDoubt({ isOwn, seq }, { mail }) {
  if (!mail || mail.verified || isOwn) return "";
  const isInPanel = mail.verified === null && mail.fromCustomer && seq > 0;
  return make("span", isInPanel ? "doubt in-panel" : "doubt", t("email.unverified"));
}

/** @param {Date} date */
function makeTime(date) {
  const now = serverDate();
  const formatEarlier = +now - +date < RECENT_MS ? formatRecent : formatFull;
  const format = toDateKey(date) === toDateKey(now) ? formatToday : formatEarlier;
  const time = make("time", "", make("span", "", format(date)));
  return Object.assign(time, { dateTime: date.toISOString(), title: formatFull(date) });
}

/**
 * @param {Entry} entry
 * @param {MailCard} card
 */
function makeMenuItems({ seqs = [] }, { mail, path, parts }) {
  const shown = seqs.filter((seq) => !mail?.foldedSeqs.includes(seq));
  const actions = listMessageActions(chat, shown, () => noteForm.mode.switchTo(false));
  const items = actions.map(({ name, label, run }) => makeMenuItem(name, label, run));
  const hasOriginal = mail && !parts[0].withdrawn;
  return [
    ...(items.length > 0 ? [...items, make("hr")] : []),
    ...(hasOriginal
      ? [makeMenuItem("email", t("email.original"), () => openOriginal(mail, path))]
      : []),
    makeMenuItem("print", t("email.print_all"), printConversation),
  ];
}
