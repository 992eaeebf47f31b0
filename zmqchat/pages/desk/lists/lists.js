/**
 * The desk's four lists: "waiting", "mine", "all" and "online".
 *
 * The waiting list is sorted in queue.js, and omits cases assigned to available colleagues. The
 * other lists are sorted by latest message. Customers without messages come last, sorted by name.
 * Closed cases are hidden or moved to the end, except in "all". Tasks (see mentions.js) come first
 * in "waiting" and "mine", until they have been opened and no longer wait.
 *
 * @typedef {"waiting" | "mine" | "all" | "online"} ListName
 * @typedef {import("./filter-rules.js").ListFilter} ListFilter
 *
 * @typedef {object} ListSources the last three properties are null if all agents share one account
 * @property {import("../state/roster.js").Roster} roster
 * @property {import("../state/presence.js").Presence} presence
 * @property {import("../../chat/display-names.js").DisplayNames} names
 * @property {import("../../chat/typing.js").TypingTracker} typingTracker
 * @property {import("../state/ending-windows.js").EndingWindows} windows
 * @property {import("../state/team.js").Team | null} team
 * @property {import("../state/team-directory.js").TeamDirectory | null} directory
 * @property {import("../status/mentions.js").Mentions | null} mentions
 */

import { serverNow } from "../../ui/browser/clock.js";
import { byId, setText } from "../../ui/dom.js";
import { CustomerList } from "./customer-list.js";
import { matchesFilter, sortForFilter } from "./filter-rules.js";
import { findOverdue, isUnanswered, SkippedCustomers, sortSnoozed, sortWaiting } from "../state/queue.js";
import { RowRenderer } from "./rows.js";
import { currentLocale, formatCount, t } from "../../ui/i18n.js";

/** @type {readonly ListName[]} */
const LISTS = Object.freeze(["waiting", "mine", "all", "online"]);

export class Lists {
  rows;
  /** @type {ListFilter} */
  filter = {};
  #sources;
  #onChanged;
  #showsReserved = false; // whether "waiting" includes the customers of colleagues
  /** @type {string | null} */
  #selected = null;
  /** @type {Map<string, number>} number of customers per display name */
  #nameCounts = new Map();
  /** @type {Record<string, CustomerList>} */
  #lists = {};
  /** @type {Record<string, string[]>} the accounts in each list */
  #accountsByList = {};
  /** @type {Set<string>} the customers in the current list whose wait time is highlighted */
  #overdue = new Set();
  /** @type {Set<string>} conversations that keep their place at the top, oldest task first */
  #pinned = new Set();
  /** @type {Map<string, string>} when this agent's next scheduled answer to a customer is due */
  #scheduled = new Map();
  /** @type {import("../state/queue.js").CaseLookup} */
  #getCase = (name) => this.#sources.roster.summary(name).case;
  #skipped = new SkippedCustomers((name) => this.#sources.roster.summary(name));

  /**
   * @param {ListSources} sources
   * @param {object} options
   * @param {string} options.desk the desk's account
   * @param {boolean} options.isReadOnly whether the agent is an auditor
   * @param {(name: string) => boolean} options.hasDraft whether a reply is drafted
   * @param {(name: string, byPointer?: boolean) => void} options.onSelect
   * @param {() => void} options.onMore loads older conversations
   * @param {() => void} options.onChanged requests a render
   */
  constructor(sources, { desk, isReadOnly, hasDraft, onSelect, onMore, onChanged }) {
    this.#sources = sources;
    this.#onChanged = onChanged;
    this.rows = new RowRenderer(sources, desk, hasDraft);
    const onViewChange = () => sources.mentions?.showCount();
    for (const list of LISTS) {
      const panel = byId(`${list}-panel`, HTMLElement);
      panel.addEventListener("scroll", onViewChange);
      new ResizeObserver(onViewChange).observe(panel);
      this.#lists[list] = new CustomerList(panel, {
        updateRow: (item, name) => this.#updateRow(item, name, list),
        onSelect,
        onMore: list === "waiting" ? () => this.#toggleReserved() : onMore,
        onRelease: onChanged,
      });
    }
    byId("mine-tab", HTMLElement).hidden = sources.team === null || isReadOnly;
    byId("tabs", HTMLElement).addEventListener("change", onChanged);
  }

  /** @returns {string[]} the accounts in the current list, in order */
  get shown() {
    return this.#accountsByList[this.#currentList] ?? [];
  }

  get isFiltered() {
    return Object.values(this.filter).some((value) => value !== undefined);
  }

  /** @param {ListFilter} filter its status and assignee apply only to "all" */
  setFilter(filter) {
    this.filter = filter;
    this.reset();
    this.#onChanged();
  }

  /**
   * @param {string | null} selected
   * @param {import("../state/inbox.js").Inbox} inbox
   */
  show(selected, inbox) {
    const { roster, presence } = this.#sources;
    const { people, isLoaded } = presence;
    this.#selected = selected;
    this.#countNames([...roster.names, ...[...people.keys()].filter((name) => !roster.has(name))]);
    const { waiting, others } = this.#findWaiting();
    const queue = new Set([...this.#tasks, ...waiting]);
    this.#pinned = new Set([...this.#pinned, ...this.#tasks].filter((name) => queue.has(name)));
    const count = this.#showsReserved ? 0 : others.length;
    const othersText = count > 0 ? t("desk.with_colleagues", { count }) : "";
    const toggleText = t(this.#showsReserved ? "desk.hide_theirs" : "desk.show_theirs");
    const empty = {
      waiting: `${t("desk.nobody_waiting")} ${othersText}`,
      mine: t("desk.mine_empty"),
      online: isLoaded ? t("desk.nobody_online") : "",
      all: t("desk.all_empty"),
    };
    this.#sources.windows.follow([...waiting, ...others], (name) => this.#sources.roster.summary(name).lastTime);
    const unfiltered = this.#buildLists(this.#showsReserved ? [...waiting, ...others] : waiting);
    for (const list of LISTS) {
      const filter = list === "all" ? this.filter : { ...this.filter, status: undefined, assignee: undefined };
      const shown = unfiltered[list].filter((name) => matchesFilter(filter, name, this.#getCase(name)));
      this.#accountsByList[list] = shown;
      if (list === this.#currentList) this.#overdue = findOverdue(shown, this.#getCase, serverNow());
      const hasMore = inbox.isLoaded && inbox.hasMore && list === "all";
      const isFiltered = (list === "all" ? roster.names : unfiltered[list]).length > 0;
      const emptyText = isFiltered ? t("people.no_match") : empty[list];
      const reservedNote = list === "waiting" ? othersText : "";
      const footer = shown.length > 0 || !inbox.isLoaded ? reservedNote : emptyText;
      const toggleLabel = list === "waiting" && others.length > 0 ? toggleText : "";
      const moreLabel = hasMore ? t("people.more") : toggleLabel;
      this.#lists[list].show(shown, { selected, footer, moreLabel });
      const counted = list === "mine" ? shown.filter((name) => !this.#getCase(name)?.snoozed) : shown;
      setText(byId(`${list}-count`, HTMLElement), formatCount(counted.length) + (hasMore ? "+" : ""));
    }
    this.#sources.mentions?.showCount();
  }

  /** @param {Map<string, string>} scheduled due times of this agent's answers, by customer */
  setScheduled(scheduled) {
    this.#scheduled = scheduled;
    this.#onChanged();
  }

  /**
   * @param {string} name
   * @returns {string | undefined} when a scheduled answer is due. Undefined if the row must show a
   *   message instead: an unread one, or a colleague's answer that was faster. Also undefined if
   *   the reply window ends first.
   */
  getAnswerTime(name) {
    const { roster, windows } = this.#sources;
    const due = this.#scheduled.get(name);
    if (!due || Date.parse(due) >= (windows.ends.get(name) ?? Infinity)) return undefined;
    const isCurrent = roster.unreadCount(name) === 0 && isUnanswered(roster.summary(name));
    return isCurrent ? due : undefined;
  }

  #toggleReserved() {
    this.#showsReserved = !this.#showsReserved;
    this.reset();
    this.#onChanged();
  }

  /** @param {(name: string) => boolean} isGone selects erased or hidden customers */
  remove(isGone) {
    for (const name of LISTS) this.#lists[name].remove(isGone);
    this.#onChanged();
  }

  /** Unfreeze the row order, after a filter change. */
  reset() {
    for (const name of LISTS) this.#lists[name].reset();
  }

  /**
   * Whether another customer has the same display name.
   * @param {string} name the customer's account
   */
  hasDuplicateName(name) {
    return (this.#nameCounts.get(this.#sources.names.get(name)) ?? 0) > 1;
  }

  /** @param {string} name account to scroll into view, if it is in the current list */
  reveal(name) {
    this.#lists[this.#currentList].reveal(name);
  }

  /** @param {string} name whether the customer's row is on the screen */
  isInView(name) {
    return this.#lists[this.#currentList].isInView(name);
  }

  /** Whether a list is on the screen; on small screens, another pane may replace the lists. */
  get isVisible() {
    return byId("people", HTMLElement).clientHeight > 0;
  }

  /** Focus the selected row of the current list. */
  focus() {
    this.#lists[this.#currentList].focus();
  }

  /** @returns {string[]} customers waiting for this agent or any agent, in the order of the list */
  get waiting() {
    return this.#findWaiting().waiting;
  }

  /** @returns {string[]} conversations with unread notifications, oldest first */
  get notified() {
    const { mentions, roster } = this.#sources;
    const names = new Set(mentions?.unread.map(({ conversation }) => conversation));
    return [...names].filter((name) => roster.has(name));
  }

  /** @returns {string[]} conversations with unopened tasks, oldest first */
  get #tasks() {
    const { mentions, roster } = this.#sources;
    return [...(mentions?.tasks.keys() ?? [])].filter((name) => roster.has(name));
  }

  /** @returns {string[]} conversations with unopened tasks, then the waiting ones */
  get queue() {
    return [...new Set([...this.#tasks, ...this.waiting])];
  }

  /**
   * @param {string | null} current the open conversation
   * @param {boolean} [fromTop] start at the top of the list instead of after `current`, but put
   *   skipped customers last
   * @returns {string | null} the oldest conversation with a notification, or else the next waiting
   *   one. A conversation that a colleague is viewing is skipped, unless it is assigned to this
   *   agent. So is one with a scheduled answer. Conversations of other teams come last.
   */
  nextWaiting(current, fromTop = false) {
    const notified = this.notified.find((name) => name !== current);
    if (notified) return notified;
    const { waiting } = this;
    const start = fromTop ? 0 : waiting.indexOf(current ?? "") + 1;
    const rotated = [...waiting.slice(start), ...waiting.slice(0, start)];
    const isFree = (/** @type {string} */ name) =>
      name !== current && (this.#isMine(name) || this.#colleagueActivity(name).length === 0);
    const { roster, directory } = this.#sources;
    const isForMyTeam = (/** @type {string} */ name) =>
      this.#isMine(name) || !directory?.isOtherTeam(roster.summary(name).case?.team);
    const free = rotated.filter((name) => isFree(name) && !this.getAnswerTime(name));
    const fresh = free.filter((name) => !(fromTop && this.#skipped.has(name, performance.now())));
    const candidates = fresh.length > 0 ? fresh : free;
    return candidates.find(isForMyTeam) ?? candidates[0] ?? null;
  }

  /** @param {string} name a conversation that the agent has left for another one */
  skip(name) {
    this.#skipped.add(name, performance.now());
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
    return this.waiting.filter((name) => this.#isMine(name));
  }

  /** @param {string} name */
  #isMine(name) {
    const { roster, team } = this.#sources;
    return team?.isMine(roster.summary(name).case) ?? false;
  }

  /**
   * Return the case as the queue treats it: after a colleague's handover or note, this agent's
   * own case counts as waiting, even if the customer has been answered.
   * @param {string} name
   */
  #getQueuedCase(name) {
    const { roster, mentions } = this.#sources;
    const { case: state, newest } = roster.summary(name);
    if (state?.status !== "open" || state.waitingSince || state.snoozed || !this.#isMine(name)) return state;
    return { ...state, waitingSince: mentions?.notifiedAt(name, newest) ?? null };
  }

  /** Split the waiting customers. Those reserved for a colleague are returned as `others`. */
  #findWaiting() {
    const { roster, team } = this.#sources;
    const all = sortWaiting(roster.names, (name) => this.#getQueuedCase(name));
    const isReserved = (/** @type {string} */ name) => team?.reservedFor(this.#getCase(name));
    const free = new Set(all.filter((name) => !isReserved(name)));
    const pinned = [...this.#pinned].filter((name) => free.has(name));
    return { waiting: [...new Set([...pinned, ...free])], others: all.filter(isReserved) };
  }

  /**
   * @param {string[]} waiting
   * @returns {Record<ListName, string[]>}
   */
  #buildLists(waiting) {
    const { roster, presence, names } = this.#sources;
    const { compare } = new Intl.Collator(currentLocale());
    // The node reports a hidden customer as offline only a moment after hiding the conversation.
    const present = [...presence.people.keys()].filter((name) => !roster.isHidden(name));
    const withoutMessages = present.filter((name) => !roster.has(name));
    withoutMessages.sort((left, right) => compare(names.get(left), names.get(right)));
    const isDone = (/** @type {string} */ name) => roster.summary(name).case?.status === "done";
    const isMine = (/** @type {string} */ name) => this.#isMine(name);
    const tasks = [...this.#pinned];
    const mine = roster.names.filter((name) => isMine(name) && !isDone(name));
    const online = roster.names.filter((name) => presence.people.has(name));
    return {
      waiting: [...new Set([...tasks, ...waiting])],
      mine: [
        ...new Set([
          ...tasks.filter(isMine),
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
      all: sortForFilter(this.filter, roster.names, this.#getCase),
    };
  }

  get #currentList() {
    return LISTS.find((name) => !byId(`${name}-panel`, HTMLElement).hidden) ?? "all";
  }

  /** @param {string[]} accounts */
  #countNames(accounts) {
    this.#nameCounts.clear();
    for (const name of accounts) {
      const displayName = this.#sources.names.get(name);
      this.#nameCounts.set(displayName, (this.#nameCounts.get(displayName) ?? 0) + 1);
    }
  }

  /**
   * @param {HTMLElement} item
   * @param {string} name
   * @param {ListName} list the list that shows the row
   */
  #updateRow(item, name, list) {
    this.rows.update(item, name, {
      isSelected: name === this.#selected,
      isOverdue: this.#overdue.has(name),
      answerTime: this.getAnswerTime(name),
      isInQueue: list === "waiting",
      hasDuplicateName: this.hasDuplicateName(name),
    });
  }
}
