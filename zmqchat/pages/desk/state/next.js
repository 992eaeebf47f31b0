/**
 * Decides who waits for this agent, which rows each list has, and who is next.
 *
 * The waiting list is sorted in queue-order.js, and omits cases of available colleagues and working bots. The
 * other lists are sorted by latest message. Customers without messages come last, sorted by name.
 * Closed cases are hidden or moved to the end, except in "all". Tasks (see mentions.js) count as
 * waiting until they have been opened.
 *
 * @typedef {import("./queue-order.js").Wait} Wait
 */

import { isWithBot } from "../../shell/bot-work.js";
import { getCustomerChannel } from "../conversation/channels.js";
import { matchesFilter, sortForFilter } from "./filter-rules.js";
import { hasWantedStatus, isSearch } from "./query.js";
import { isUnanswered, isWoken, SkippedCustomers, sortSnoozed } from "./queue.js";
import { getRank, isPressing, RANK, sortWaits } from "./queue-order.js";

export class AgentQueue {
  /** @type {Map<string, string>} when this agent's next scheduled answer to a customer is due */
  scheduled = new Map();
  #sources;
  #list;
  #clock;
  /** @type {Map<string, Wait> | null} see `waits` */
  #waits = null;
  /** @type {import("./queue.js").CaseLookup} */
  #getCase = (name) => this.#sources.roster.summary(name).case;
  #skipped = new SkippedCustomers((name) => this.#sources.roster.summary(name));

  /**
   * @param {Omit<import("../lists/lists.js").ListSources, "inbox" | "requests">} sources
   * @param {{query: import("./query.js").Query, shown: string[], running: {unattended: string[], toRevisit: string[]}}} list
   *   the one on the screen
   * @param {{now: () => number, elapsed: () => number}} clock database time, and monotonic time
   */
  constructor(sources, list, clock) {
    this.#sources = sources;
    this.#list = list;
    this.#clock = clock;
  }

  /** @returns {string[]} customers waiting for this agent or any agent, in the order of the list */
  get waiting() {
    return this.findWaiting().waiting;
  }

  /** The customers of `waiting` who are connected. Those who have just left only keep their place. */
  get connected() {
    return this.waiting.filter((name) => this.#isConnected(name));
  }

  /**
   * Describe all waits without a scheduled answer, and the unattended chats.
   * @param {boolean} isAway the agent then takes no chat from others
   * @returns {Map<string, import("../../shell/alert-rule.js").Need>} her own customers first
   */
  findNeeds(isAway) {
    const { waiting, others, withBots } = this.findWaiting();
    const unattended = isAway ? [] : this.#list.running.unattended;
    const names = [...waiting.filter((name) => this.isMine(name)), ...waiting, ...unattended];
    const needs = new Map(
      names.filter((name) => !this.getAnswerTime(name)).map((name) => [name, this.#makeNeed(name)]),
    );
    for (const name of [
      ...others,
      ...withBots,
      ...waiting.filter((name) => this.#hasStandIn(name)),
    ])
      needs.set(name, {
        ...this.#makeNeed(name),
        kind: this.#isWithBot(name) ? "bot" : "colleagues",
      });
    return needs;
  }

  /** @param {string} name */
  #isWithBot(name) {
    return isWithBot(this.#getCase(name), this.#clock.now());
  }

  /** @param {string} name whether a colleague serves this live chat for its absent assignee */
  #hasStandIn(name) {
    const { roster, team, directory } = this.#sources;
    const keeper = this.#isLive(name) && team?.findKeeper(roster.summary(name), directory);
    return Boolean(keeper) && keeper !== team?.user;
  }

  /**
   * @param {string} name
   * @returns {import("../../shell/alert-rule.js").Need}
   */
  #makeNeed(name) {
    const wait = this.waits.get(name);
    const { preview } = this.#sources.roster.summary(name);
    // A bot that answers and then hands over leaves its own message last.
    const isHandedOver = wait && preview?.automatic && this.#getCase(name)?.forPerson;
    const isQuestion =
      (preview?.sender === name || isHandedOver) && !preview.withdrawn && !preview.interim;
    const message = isQuestion
      ? { seq: preview.seq, time: Date.parse(preview.createTime) }
      : { seq: 0, time: 0 };
    if (!wait) return { ...message, kind: "unattended" };
    return { ...message, kind: isPressing(wait, this.#clock.now()) ? "pressing" : "waiting" };
  }

  /** The first waiting customer whom nobody takes care of, whatever the list shows. */
  get firstFree() {
    return [...this.connected, ...this.waiting].find((name) => this.#isFree(name));
  }

  /** @returns {string[]} conversations with unread notifications, oldest first */
  get notified() {
    const { mentions, roster } = this.#sources;
    const names = new Set(mentions?.unread.map(({ conversation }) => conversation));
    return [...names].filter((name) => roster.has(name));
  }

  /**
   * Choose the next conversation within the current list, or a live chat outside it.
   * @param {string | null} current the open conversation
   * @param {boolean} [fromTop] start at the top of the list instead of after `current`, but put
   *   skipped customers last
   * @returns {string | null} the oldest conversation with a notification, or else the next waiting
   *   one. A conversation that a colleague is viewing is skipped, unless it is assigned to this
   *   agent. So is one with a scheduled answer. Conversations of other teams come last. A customer
   *   of a higher rank, such as a live chat, comes before either, unless the agent has skipped them.
   *   A running chat that has fallen silent comes once, before all customers who are not in the chat.
   *   One who has just left follows all who are connected.
   */
  nextWaiting(current, fromTop = false) {
    const next = this.goesByRows ? this.#nextRow(current) : this.#nextInQueue(current, fromTop);
    if (next !== null && this.#isConnected(next)) return next;
    const isInstead = (/** @type {string} */ name) =>
      name !== current && this.#isFree(name) && !this.isSkipped(name);
    const connected = next !== null && this.#isLive(next) ? this.connected.filter(isInstead) : [];
    const isSilent = (/** @type {string} */ name) =>
      name !== current && !this.waits.has(name) && this.#isFree(name);
    return (
      connected.find((name) => this.#isForMyTeam(name)) ??
      connected[0] ??
      this.#list.running.toRevisit.find(isSilent) ??
      next
    );
  }

  /**
   * @param {string | null} current
   * @param {boolean} fromTop
   */
  #nextInQueue(current, fromTop) {
    const tasks = this.#sources.mentions?.tasks; // these have their place in the queue
    const notified = this.notified.find(
      (name) => name !== current && !tasks?.has(name) && this.#belongs(name),
    );
    const waiting = this.waiting.filter((name) => this.#belongs(name));
    const start = fromTop ? 0 : waiting.indexOf(current ?? "") + 1;
    const rotated = [...waiting.slice(start), ...waiting.slice(0, start)];
    const isForMyTeam = (/** @type {string} */ name) => this.#isForMyTeam(name);
    const free = rotated.filter((name) => name !== current && this.#isFree(name));
    const fresh = free.filter((name) => !(fromTop && this.isSkipped(name)));
    const candidates = fresh.length > 0 ? fresh : free;
    const next = notified ?? candidates.find(isForMyTeam) ?? candidates[0];
    if (next === undefined) return null;
    const rank = (/** @type {string} */ name) =>
      getRank(/** @type {Wait} */ (this.waits.get(name)), this.#clock.now());
    const noticeRank = this.#sources.presence.isHere(next) ? RANK.HERE_URGENT : RANK.URGENT;
    const limit = notified ? noticeRank : rank(next);
    const eligible = new Set(free.filter((name) => isForMyTeam(name) && !this.isSkipped(name)));
    return waiting.find((name) => eligible.has(name) && rank(name) < limit) ?? next;
  }

  /**
   * A list that is no part of the queue is worked off from top to bottom. Live chats interrupt it.
   * @param {string | null} current it may have left the list
   */
  #nextRow(current) {
    const index = this.#list.shown.indexOf(current ?? "");
    const row = this.#list.shown.slice(index + 1).find((name) => this.isNextRow(name, index < 0));
    if (row !== undefined && this.#isLive(row)) return row;
    const live = this.waiting.filter(
      (name) => name !== current && this.#isLive(name) && this.#isFree(name),
    );
    const fresh = live.filter((name) => !this.isSkipped(name));
    return fresh.find((name) => this.#isForMyTeam(name)) ?? row ?? fresh[0] ?? live[0] ?? null;
  }

  /** @param {string} name whether the customer waits in the chat */
  #isLive(name) {
    return this.waits.get(name)?.here ?? false;
  }

  /** @param {string} name whether the customer waits, and has not left even briefly */
  #isConnected(name) {
    return this.#isLive(name) && this.#sources.presence.people.has(name);
  }

  /** @param {string} name */
  #isForMyTeam(name) {
    return this.isMine(name) || !this.#sources.directory?.isOtherTeam(this.#getCase(name)?.team);
  }

  /** Whether the next conversation is chosen by `#nextRow`, instead of from the queue. */
  get goesByRows() {
    const { status, assignee } = this.#list.query.filter;
    return isSearch(this.#list.query) || (status ?? assignee) !== undefined;
  }

  /**
   * @param {string} name whether `#nextRow` may choose this row
   * @param {boolean} [omitSkipped]
   */
  isNextRow(name, omitSkipped = true) {
    if (omitSkipped && this.isSkipped(name)) return false;
    const state = this.#getCase(name);
    const isReserved =
      this.#isWithBot(name) ||
      (this.#list.query.filter.assignee === undefined && this.#sources.team?.reservedFor(state));
    return hasWantedStatus(this.#list.query.filter, state) && !isReserved && this.#isFree(name);
  }

  /** @param {string} name whether the current tab and filter admit a waiting or notified conversation */
  #belongs(name) {
    if (this.#isLive(name)) return true; // no list may leave a live chat unanswered
    if (this.#list.query.tab === "mine" && !this.isMine(name)) return false;
    if (this.#list.query.tab === "online" && !this.#sources.presence.isHere(name)) return false;
    const { tab, filter } = this.#list.query;
    const earlierLabels = tab === "all" ? this.#sources.roster.summary(name).earlierLabels : null;
    return matchesFilter(filter, name, this.#getCase(name), earlierLabels);
  }

  /** @param {string} name whether neither a colleague nor a scheduled answer takes care of it */
  #isFree(name) {
    return (
      (this.isMine(name) || this.#colleagueActivity(name).length === 0) && !this.getAnswerTime(name)
    );
  }

  /** @param {string} name a conversation that the agent has left for another one */
  skip(name) {
    this.#skipped.add(name, this.#clock.elapsed());
  }

  /** @param {string} name */
  isSkipped(name) {
    return this.#skipped.has(name, this.#clock.elapsed());
  }

  /** @returns {string[]} snoozed conversations that are not reserved for a colleague */
  get snoozed() {
    const { roster, team } = this.#sources;
    const all = sortSnoozed(roster.names, this.#getCase);
    return all.filter((name) => !team?.reservedFor(this.#getCase(name)));
  }

  /**
   * @param {string} name
   * @returns {import("../../chat/typing.js").UserActivity[]} colleagues' activity in the conversation
   */
  #colleagueActivity(name) {
    return this.#sources.typingTracker.get(name).filter(({ user }) => user !== name);
  }

  /** @returns {string[]} this agent's waiting customers */
  get myWaiting() {
    return this.waiting.filter((name) => this.isMine(name));
  }

  /** @param {string} name */
  isMine(name) {
    const { roster, team } = this.#sources;
    return team?.isMine(roster.summary(name).case) ?? false;
  }

  /**
   * After a colleague's assignment or note, this agent's own case counts as waiting, even if the
   * customer has been answered.
   * @param {string} name
   * @param {string} [taskTime] the time of an unopened task
   * @returns {Wait | null}
   */
  #makeWait(name, taskTime) {
    const { roster, mentions, presence, queueDetails } = this.#sources;
    const { case: state, newest, lastTime } = roster.summary(name);
    const isOwnOpen = state?.status === "open" && !state.snoozed && this.isMine(name);
    const since =
      state?.waitingSince || (isOwnOpen && mentions?.notifiedAt(name, newest)) || taskTime;
    if (!since) return null;
    return {
      conversation: name,
      since: Date.parse(since),
      deadline: Date.parse(state?.deadline ?? since),
      here: presence.isHere(name),
      urgent: state?.urgent,
      woken: isWoken(state),
      channel: getCustomerChannel(name),
      writtenAt: Date.parse(lastTime),
      ...queueDetails.windows.get(name),
    };
  }

  /** All waits, in queue order. They are sorted once per render or event. */
  get waits() {
    if (this.#waits) return this.#waits;
    const tasks = this.#sources.mentions?.tasks;
    const waits = this.#sources.roster.names.flatMap(
      (name) => this.#makeWait(name, tasks?.get(name)?.time) ?? [],
    );
    this.#waits = new Map(
      sortWaits(waits, this.#clock.now()).map((wait) => [wait.conversation, wait]),
    );
    queueMicrotask(() => (this.#waits = null));
    return this.#waits;
  }

  /** @param {string} name */
  getWait(name) {
    return this.#makeWait(name) ?? undefined;
  }

  /** Split the waiting customers. Those reserved for a colleague are `others`, even while with a bot. */
  findWaiting() {
    const { team, mentions } = this.#sources;
    const tasks = mentions?.tasks;
    /** @type {Record<"waiting" | "others" | "withBots", string[]>} */
    const parts = { waiting: [], others: [], withBots: [] };
    for (const name of this.waits.keys()) {
      const part = team?.reservedFor(this.#getCase(name))
        ? "others"
        : this.#isWithBot(name) && "withBots";
      parts[part && !tasks?.has(name) ? part : "waiting"].push(name);
    }
    return parts;
  }

  /**
   * @param {string[]} waiting
   * @param {string} locale for the order of names
   * @returns {Record<import("./query.js").Tab, string[]>}
   */
  buildLists(waiting, locale) {
    const { roster, presence, names } = this.#sources;
    const { compare } = new Intl.Collator(locale);
    // The node reports a hidden customer as offline only a moment after hiding the conversation.
    const present = [...presence.people.keys()].filter((name) => !roster.isHidden(name));
    const withoutMessages = present.filter((name) => !roster.has(name));
    withoutMessages.sort((left, right) => compare(names.get(left), names.get(right)));
    const isDone = (/** @type {string} */ name) => roster.summary(name).case?.status === "done";
    const isMine = (/** @type {string} */ name) => this.isMine(name);
    const mine = roster.names.filter((name) => isMine(name) && !isDone(name));
    const online = roster.names.filter((name) => presence.people.has(name));
    return {
      waiting,
      mine: [
        ...new Set([
          ...waiting.filter(isMine),
          ...mine.filter((name) => !this.#getCase(name)?.snoozed),
          ...this.snoozed.filter(isMine),
        ]),
      ],
      online: [
        ...online.filter((name) => !isDone(name)),
        ...withoutMessages,
        ...online.filter(isDone),
      ],
      all: sortForFilter(this.#list.query.filter, roster.names, this.#getCase, this.waits.keys()),
    };
  }

  /**
   * @param {string} name
   * @returns {string | undefined} when a scheduled answer is due. Undefined if the row must show a
   *   message instead: an unread one, or a colleague's answer that was faster. Also undefined if
   *   the reply window ends first.
   */
  getAnswerTime(name) {
    const { roster, queueDetails } = this.#sources;
    const due = this.scheduled.get(name);
    if (!due || Date.parse(due) >= (queueDetails.windows.get(name)?.windowEndsAt ?? Infinity))
      return undefined;
    const isCurrent = roster.unreadCount(name) === 0 && isUnanswered(roster.summary(name));
    return isCurrent ? due : undefined;
  }
}
