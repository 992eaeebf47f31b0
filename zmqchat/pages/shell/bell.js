/**
 * The bell in the header: an agent's notifications and their read state. A notification's `entry`
 * property is its id.
 *
 * @typedef {import("../client/protocol.js").BellItem} BellItem
 * @typedef {(item: BellItem, isReply: boolean) => void} OpenHandler
 * @typedef {import("../net/own-node.js").PageApi} Api
 */

import { staffName } from "./staff-name.js";
import { deskPath } from "./address.js";
import { rethrowUnexpected, Refused } from "../client/rest.js";
import { pause } from "./pause.js";
import { countAbove } from "../ui/speech.js";
import { announce } from "../ui/announcer.js";
import { formatCount, t, watchLanguage } from "../ui/i18n.js";
import { byId, icon, make, setText } from "../ui/dom.js";
import { showTime } from "./relative-time.js";
import { makeAvatar, updateAvatar } from "../ui/avatar.js";
import { Popover } from "../ui/popover.js";
import { Resource } from "../net/resource.js";
import { showLoadState } from "../net/load-state.js";

const MAX_UNREAD = 100; // as in store/notifications/bell.py
const MAX_SPOKEN = 3;

const summarize = countAbove(MAX_SPOKEN, (count) => t("bell.count", { count }));

export class Bell {
  /** @type {BellItem[]} newest first */
  items = [];
  /** @type {Resource<BellItem[]>} */
  stored = new Resource(
    async () => /** @type {BellItem[]} */ ((await this.#api.get("/api/notifications", { query: { grouped: 1 } })).data),
    () => this.#onLoad(),
  );
  since = Infinity; // only notifications from this database time onwards are announced
  #button = byId("bell", HTMLButtonElement);
  #api;
  #callbacks;
  /** @type {Set<number>} ids of notifications marked as read here, but not yet on the server */
  #pendingReadIds = new Set();
  #view;

  /**
   * @param {Api} api
   * @param {object} callbacks
   * @param {OpenHandler} callbacks.onOpen
   * @param {() => void} [callbacks.onChanged]
   * @param {(item: BellItem) => void} [callbacks.onNew]
   * @param {(item: BellItem) => boolean} [callbacks.isShownElsewhere] true if the page has another
   *   signal for a notification, so that the bell must not count it
   */
  constructor(api, callbacks) {
    this.#api = api;
    this.#callbacks = callbacks;
    this.#view = new BellView(this, callbacks.onOpen);
    this.#button.hidden = false;
    this.#button.addEventListener("click", () => {
      this.reload();
      this.#view.openPanel();
    });
    this.#render();
    watchLanguage(() => this.#render());
  }

  get unread() {
    return this.items.filter(({ read }) => !read);
  }

  reload() {
    return this.stored.open("");
  }

  /** @param {BellItem[]} items */
  async markRead(items) {
    const unread = items.filter(({ read }) => !read);
    const entries = unread.map(({ entry }) => entry).slice(0, MAX_UNREAD);
    if (entries.length === 0) return;
    for (const entry of entries) this.#pendingReadIds.add(entry);
    this.#setItems(this.items);
    try {
      await this.#api.changes.send("/api/notifications/read", {
        body: { entries, grouped: unread.some(({ handoverOf }) => handoverOf) },
        repeat: "safe",
        isBackground: true,
      });
    } catch (error) {
      if (error instanceof Refused) return; // the agent has signed out
      rethrowUnexpected(error);
    }
    this.stored.set("", this.items); // a running load may predate the change
    for (const entry of entries) this.#pendingReadIds.delete(entry);
    await this.reload();
  }

  /** @param {import("../client/protocol.js").Message} message a notification may quote its old text */
  onEdit({ conversation }) {
    if (this.items.some((item) => item.conversation === conversation)) this.reload();
  }

  /** @param {string} conversation an erased or hidden conversation */
  forget(conversation) {
    const others = this.items.filter((item) => item.conversation !== conversation);
    if (this.stored.data) this.stored.set("", others);
  }

  #onLoad() {
    const items = this.stored.data ?? [];
    const known = new Set(this.items.map(({ entry }) => entry));
    const added = items.filter(({ entry, read }) => !read && !known.has(entry)).reverse();
    // A handover changes its entry while it grows, and as its conversations are closed.
    const handovers = new Set(this.unread.map(({ handoverOf }) => handoverOf).filter(Boolean));
    this.#setItems(items);
    const news = added.filter(({ time, handoverOf }) => Date.parse(time) >= this.since && !handovers.has(handoverOf));
    for (const item of news) this.#callbacks.onNew?.(item);
    if (pause.isActive) return;
    for (const item of news) announce(describeBellItem(item), { conversation: item.conversation, summarize });
  }

  /** @param {BellItem[]} items */
  #setItems(items) {
    for (const item of items) item.read ||= this.#pendingReadIds.has(item.entry);
    this.items = items;
    this.#render();
    this.#callbacks.onChanged?.();
  }

  #render() {
    this.showCount();
    this.#view.update();
  }

  showCount() {
    const count = this.unread.filter((item) => !this.#callbacks.isShownElsewhere?.(item)).length;
    const badge = byId("bell-count", HTMLElement);
    badge.hidden = count === 0;
    setText(badge, count < MAX_UNREAD ? formatCount(count) : `${formatCount(MAX_UNREAD - 1)}+`);
    this.#button.setAttribute("aria-label", t(count ? "bell.count" : "bell.title", { count }));
  }
}

/**
 * Start the bell of a page other than the desk. Clicking a notification opens the desk.
 * @param {Api} api
 */
export function startLinkedBell(api) {
  const bell = new Bell(api, {
    onOpen: ({ conversation, entry, handoverOf }, isReply) =>
      location.assign(`${deskPath(handoverOf ? null : conversation)}#${isReply ? "reply" : "entry"}-${entry}`),
  });
  bell.reload().then(() => (bell.since = 0));
  return bell;
}

/** The panel under the bell icon. */
class BellView {
  #bell;
  #onOpen;
  #list = make("ul", "bell-list");
  #emptyNotice = make("p", "bell-empty");
  #loadState = make("div");
  #readAllButton = makeButton("quiet", () => this.#markAllRead());
  #renderedJson = ""; // the items in the panel, as JSON
  /** @type {Popover | null} */
  #panel = null;

  /**
   * @param {Bell} bell
   * @param {OpenHandler} onOpen
   */
  constructor(bell, onOpen) {
    this.#bell = bell;
    this.#onOpen = onOpen;
    this.#list.addEventListener("keydown", (event) => this.#moveFocus(event));
  }

  openPanel() {
    if (this.#panel) return;
    this.#emptyNotice.textContent = t("bell.empty");
    this.#readAllButton.textContent = t("bell.read_all");
    this.#fillPanel();
    const firstRow = this.#list.querySelector(".bell-unread") ?? this.#list.firstElementChild;
    this.#panel = new Popover({
      id: "bell-panel",
      title: t("bell.title"),
      anchor: byId("bell", HTMLElement),
      content: [this.#list, this.#emptyNotice, this.#loadState],
      actions: [this.#readAllButton],
      focus: firstRow?.querySelector("button") ?? undefined,
      onClose: () => (this.#panel = null),
    });
  }

  update() {
    const { items, stored } = this.#bell;
    showLoadState(this.#loadState, stored, t("bell.title"));
    this.#emptyNotice.hidden = stored.state !== "loaded" || items.length > 0;
    if (this.#panel === null || this.#renderedJson === JSON.stringify(items)) return;
    const focused = this.#list.querySelector(":focus");
    this.#fillPanel();
    if (focused) document.getElementById(focused.id)?.focus();
  }

  #fillPanel() {
    const { items, unread } = this.#bell;
    this.#renderedJson = JSON.stringify(items);
    this.#list.replaceChildren(...items.map((item) => this.#makeRow(item)));
    this.#readAllButton.hidden = unread.length === 0;
  }

  /** @param {BellItem} item */
  #makeRow(item) {
    const time = make("time");
    showTime(time, item.time);
    const text = makeText(item);
    const open = makeButton("bell-item", () => this.#open(item, false), makeIcon(item), text, time);
    open.id = `bell-item-${item.entry}`;
    if (!item.read) open.append(make("span", "bell-dot", make("span", "unseen", t("bell.unread"))));
    const row = make("li", item.read ? "" : "bell-unread", open);
    if (isFromColleague(item)) {
      const reply = makeButton("light", () => this.#open(item, true), t("bell.reply"));
      reply.id = `bell-reply-${item.entry}`;
      reply.setAttribute("aria-describedby", open.id);
      row.append(reply);
    }
    return row;
  }

  #markAllRead() {
    this.#list.querySelector("button")?.focus(); // the pressed button disappears
    this.#bell.markRead(this.#bell.unread);
  }

  /** @param {KeyboardEvent} event */
  #moveFocus(event) {
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    const row = document.activeElement?.closest("li");
    const next = event.key === "ArrowDown" ? row?.nextElementSibling : row?.previousElementSibling;
    next?.querySelector("button")?.focus();
  }

  /** @type {OpenHandler} */
  #open(item, isReply) {
    this.#panel?.close();
    // The desk marks a conversation's notifications as read.
    if (item.kind !== "service") return this.#onOpen(item, isReply);
    this.#bell.markRead([item]).then(() => location.assign("/settings/channels"));
  }
}

/**
 * @param {string} className
 * @param {() => void} onClick
 * @param {...(Node | string)} children
 */
function makeButton(className, onClick, ...children) {
  const button = make("button", className, ...children);
  button.addEventListener("click", onClick);
  return button;
}

/** @param {BellItem} item */
function makeText(item) {
  const hasOnlyTitle = item.handoverOf || (item.kind === "service" && item.reason);
  const text = hasOnlyTitle ? "" : item.text;
  const quote = text && make("span", "bell-quote", t("bell.quote", { text }));
  return make("span", "bell-text", make("span", "bell-title", describeBellItem(item)), quote);
}

/** @param {BellItem} item */
function makeIcon({ kind, author, authorName, picture }) {
  if (kind === "rating") return make("span", "bell-symbol", icon("unhappy"));
  if (kind === "comment") return make("span", "bell-symbol", icon("thumb"));
  if (author === "") return make("span", "bell-symbol", icon("bell"));
  const avatar = makeAvatar();
  updateAvatar(avatar, { account: author, displayName: staffName(authorName), picture });
  return avatar;
}

/** @param {BellItem} item */
export function describeBellItem({ kind, author, authorName, customerName, team, reason, text, handoverOf }) {
  if (handoverOf) return t("bell.handover", { agent: staffName(authorName), name: staffName(handoverOf) });
  if (reason === "mailbox") return t("bell.mailbox", { address: text });
  if (reason === "messenger") return t("bell.messenger", { name: text });
  if (reason === "disk") return t("bell.disk");
  if (reason === "date") return t("bell.date");
  if (reason === "backup") return t("bell.backup");
  if (reason === "maybe_sent") return `${customerName} · ${t("entry.maybe_sent")}`;
  if (reason === "maybe_cancelled") return `${customerName} · ${t("entry.maybe_cancelled")}`;
  if (reason === "copy_failed") return `${customerName} · ${t("entry.copy_failed")}`;
  if (reason === "forward_failed") return `${customerName} · ${t("entry.forward_failed")}`;
  const keys = /** @type {const} */ ({
    abandoned: "bell.abandoned",
    assigned: author ? "desk.assigned" : "desk.auto_assigned",
    comment: "bell.comment",
    mention: team ? "bell.team_mention" : "desk.mentioned",
    note: isUnsentAnswer(reason) ? "bell.not_sent" : "bell.note_about",
    rating: "bell.rating",
    service: "bell.service",
    snooze: "bell.snooze",
  });
  return t(keys[kind] ?? "bell.title", { agent: staffName(authorName), name: customerName, team });
}

/** @param {BellItem} item whether a colleague may expect a reply to it */
function isFromColleague({ kind, reason }) {
  return (kind === "mention" || kind === "note") && !isUnsentAnswer(reason);
}

/** @param {BellItem["reason"]} reason */
function isUnsentAnswer(reason) {
  return ["not_sent", "held", "maybe_sent", "maybe_cancelled", "copy_failed", "forward_failed"].includes(reason ?? "");
}
