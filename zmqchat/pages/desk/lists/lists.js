/**
 * Draws the desk's four lists: "waiting", "mine", "all" and "online".
 *
 * state/next.js decides their rows, and state/list-totals.js counts them. With text or dates, "all" shows
 * the matches of a search.
 *
 * @typedef {import("../state/query.js").Tab} ListName
 * @typedef {import("../state/query.js").Query} Query
 * @typedef {import("../state/filter-rules.js").ListFilter} ListFilter
 * @typedef {import("../state/list-ranges.js").ListQuery} ListQuery
 *
 * @typedef {object} ListSources the last three properties are null if all agents share one account
 * @property {import("../state/inbox.js").Inbox} inbox
 * @property {import("../state/roster.js").Roster} roster
 * @property {import("../state/presence.js").Presence} presence
 * @property {import("../../chat/display-names.js").DisplayNames} names
 * @property {import("../../chat/typing.js").TypingTracker} typingTracker
 * @property {import("../state/queue-details.js").QueueDetails} queueDetails
 * @property {import("../state/search-requests.js").SearchRequests} requests
 * @property {import("../state/team.js").Team | null} team
 * @property {import("../state/team-directory.js").TeamDirectory | null} directory
 * @property {import("../status/mentions.js").Mentions | null} mentions
 */

import { serverDate, serverNow } from "../../client/clock.js";
import { LOADED, showLoadState } from "../../net/load-state.js";
import { makeLapseTimer } from "../../shell/bot-work.js";
import { byId, make, setText } from "../../ui/dom.js";
import { CustomerList } from "./customer-list.js";
import { matchesFilter } from "../state/filter-rules.js";
import { makeQuery, Paging } from "./paging.js";
import { FoundRows } from "../state/found-rows.js";
import { MAX_AUTOMATIC_ROWS, QUEUE } from "../state/inbox.js";
import { getTimeRange, isNarrowed, isSearch, TABS } from "../state/query.js";
import { QueueHeading } from "./queue-heading.js";
import { RowSelection } from "./row-selection.js";
import { browserStorage, tabStorage } from "../../ui/browser/storage.js";
import { LastingFilter } from "../state/lasting-filter.js";
import { ListTotals } from "../state/list-totals.js";
import { Namesakes } from "../state/namesakes.js";
import { AgentQueue } from "../state/next.js";
import { RunningChats } from "../state/running-chats.js";
import { RowRenderer } from "./rows.js";
import { selectTab } from "./tabs.js";
import { currentLocale, formatCount, t } from "../../ui/i18n.js";

const REACH_ROWS = 250; // a screen, and what "Load more" adds

export class Lists {
  rows;
  queue;
  running;
  namesakes;
  lastingFilter;
  unloadedCount = 0; // the customers who belong to `waiting`, but are not loaded
  myUnloadedCount = 0; // the same for `myWaiting`
  botCount = 0; // the customers who would belong to `waiting`, but are with a bot
  /** @type {Query} */
  query = { tab: "waiting", filter: {} };
  found;
  #isSearchDue = false;
  #sources;
  #onChanged;
  #totals;
  /** @type {string | null} */
  #selected = null;
  /** @type {Record<string, CustomerList>} */
  #lists = {};
  /** @type {Record<string, string[]>} the accounts in each list */
  #accountsByList = {};
  /** @type {Record<string, ListQuery | undefined>} what "Load more" continues in each list */
  #nextQueries = {};
  #paging;
  #reservedToggle = make("button", "more");
  #setLapseTimer = makeLapseTimer(() => this.#onChanged());
  #heading;
  #isReadOnly;
  #toReveal = ""; // a row to scroll to after the next render
  /** @type {(() => boolean) | null} */
  #wantsFocus = null;
  #isFocusWaiting = false;
  selection = new RowSelection((name) => this.#sources.roster.summary(name));
  /** @type {import("../state/queue.js").CaseLookup} */
  #getCase = (name) => this.#sources.roster.summary(name).case;

  /**
   * @param {ListSources} sources
   * @param {object} options
   * @param {string} options.desk the desk's account
   * @param {boolean} options.isReadOnly whether the agent is an auditor
   * @param {(name: string) => boolean} options.hasDraft whether a reply is drafted
   * @param {(name: string, byPointer?: boolean) => void} options.onSelect
   * @param {(name: string) => void} options.onPicked
   * @param {() => void} options.onChanged requests a render
   */
  constructor(sources, { desk, isReadOnly, hasDraft, onSelect, onPicked, onChanged }) {
    this.#isReadOnly = isReadOnly;
    this.#sources = sources;
    this.#onChanged = onChanged;
    this.queue = new AgentQueue(sources, this, { now: serverNow, elapsed: () => performance.now() });
    this.running = new RunningChats(sources, tabStorage);
    this.namesakes = new Namesakes(sources);
    this.#totals = new ListTotals(sources);
    this.lastingFilter = new LastingFilter(browserStorage, sources.team?.user ?? desk);
    this.found = new FoundRows((name) => sources.roster.has(name), onChanged);
    this.rows = new RowRenderer(sources, desk, hasDraft);
    this.#paging = new Paging(sources.inbox, (name) => (this.#getCase(name)?.waitingSince ? this.queue.waits.get(name) : undefined));
    const onViewChange = () => sources.mentions?.showCount();
    const onPick = (/** @type {string} */ name, /** @type {boolean} */ isRange) => {
      if (isRange) this.selection.extend(name, this.#lists[this.#currentList].rows);
      else this.selection.toggle(name);
      if (this.selection.picked.has(name)) onPicked(name);
      onChanged();
    };
    const handlers = { onSelect, onPick: isReadOnly ? null : onPick, isPicking: () => this.selection.isActive };
    for (const list of TABS) {
      const panel = byId(`${list}-panel`, HTMLElement);
      panel.addEventListener("scroll", onViewChange);
      new ResizeObserver(onViewChange).observe(panel);
      this.#lists[list] = new CustomerList(panel, {
        updateRow: (item, name) => this.#updateRow(item, name, list),
        handlers,
        onMore: () => {
          const query = this.#nextQueries[list];
          if (query) sources.inbox.loadMore(query, this.#accountsByList[list].length);
          else this.found.showMore();
          onChanged();
        },
        onRelease: onChanged,
      });
    }
    this.#reservedToggle.type = "button";
    this.#reservedToggle.addEventListener("click", () => this.showReserved(!this.#totals.showsReserved));
    this.#lists.waiting.addBelowFooter(this.#reservedToggle);
    byId("mine-tab", HTMLElement).hidden = sources.team === null || isReadOnly;
    this.#heading = new QueueHeading(this.#lists.waiting, (name) => {
      if (!this.shown.includes(name)) {
        this.endSelection();
        onSelect(name, true); // the filter hides its row
        return;
      }
      this.#toReveal = name;
      this.reset();
      onChanged();
    });
  }

  endSelection() {
    this.selection.picked.clear();
    byId("desk", HTMLElement).classList.remove("picking"); // at once, so that the composer can get the focus
    this.#onChanged();
  }

  /** The rows for "Select all", which omits live chats. */
  get selectable() {
    return this.shown.filter((name) => this.#getCase(name) && !this.isLive(name));
  }

  /** @param {string} name whether the customer waits in the chat, or is in a running chat that the desk shows */
  isLive(name) {
    return Boolean(this.queue.waits.get(name)?.here) || this.running.all.includes(name);
  }

  /** @param {string} name whether the conversation is open, or its row is in its place on the screen */
  isSeen(name) {
    return !this.#heading.isHeldBack(name) && (name === this.#selected || this.isInView(name));
  }

  /** @returns {string[]} the accounts in the current list, in order */
  get shown() {
    return this.#accountsByList[this.#currentList] ?? [];
  }

  /** The rows of the current list, from its top to well below the screen and the next row to open. */
  get reached() {
    const list = this.#lists[this.#currentList];
    const open = this.shown.indexOf(this.#selected ?? "");
    const needsNext = this.#selected !== null && this.queue.goesByRows;
    const next = needsNext ? this.shown.findIndex((name, index) => index > open && this.queue.isNextRow(name)) : 0;
    const usesAll = next < 0 || this.selection.isActive;
    return list.listFirst(usesAll ? Infinity : Math.max(next, list.layout.topIndex) + REACH_ROWS);
  }

  get filter() {
    return this.query.filter;
  }

  get isFiltered() {
    return isNarrowed(this.query);
  }

  /** @param {Query} query use `Navigation.setQuery`, which also updates the URL */
  setQuery(query) {
    const tab = byId(`${query.tab}-tab`, HTMLElement).hidden ? "all" : query.tab;
    this.query = { ...query, tab };
    this.#isSearchDue = isSearch(query);
    this.found.matches.find(null);
    if (tab === "waiting" && query.filter.assignee) this.#totals.showsReserved = true;
    selectTab(byId(`${tab}-tab`, HTMLElement));
    this.reset();
    this.endSelection();
  }

  /** @param {Partial<import("../state/search-requests.js").SearchArguments>} options */
  fetchMatches(options) {
    const { text = "", dates, filter } = this.query;
    const { filters } = makeQuery("all", filter);
    return this.#sources.requests.findConversations({ q: text, filters, ...getTimeRange(dates, serverDate()), ...options });
  }

  /**
   * @returns {{count: number | undefined, isLoaded: boolean, isComplete: boolean}} the number of rows
   *   after `loadAll` if it is known, whether it has nothing to load, and whether no others exist
   */
  get extent() {
    const { found, shown } = this;
    if (isSearch(this.query)) {
      const count = found.byName.size;
      return { count, isLoaded: shown.length === count, isComplete: found.matches.page?.next === null };
    }
    const { inbox } = this.#sources;
    const next = this.#nextQueries[this.#currentList];
    if (!next || inbox.isAtLimit(next)) return { count: shown.length, isLoaded: true, isComplete: !next };
    const total = this.#currentList === "waiting" ? inbox.getTotal(next, shown.length) : undefined;
    const isComplete = (total ?? 0) <= MAX_AUTOMATIC_ROWS;
    return { count: isComplete ? total : MAX_AUTOMATIC_ROWS, isLoaded: false, isComplete };
  }

  /** Load the rest of the current list. Return false if the agent has chosen another one meanwhile. */
  async loadAll() {
    const { query, found } = this;
    const { inbox } = this.#sources;
    const sections = this.#nextQueries[query.tab] ? this.#split(query.tab, query.filter, []) : [];
    for (const section of sections) await inbox.loadRest(section.query);
    await inbox.loadRows(found.names);
    if (query !== this.query) return false;
    found.showAll();
    this.show(this.#selected);
    return true;
  }

  /** @param {string | null} selected */
  show(selected) {
    const { inbox, roster, presence, team } = this.#sources;
    this.#selected = selected;
    this.namesakes.update();
    this.#setLapseTimer([...this.queue.waits.keys()].map(this.#getCase), serverNow());
    const { waiting, others, withBots } = this.queue.findWaiting();
    this.#totals.withBots = withBots;
    this.botCount = withBots.length;
    this.running.update(serverNow(), selected);
    this.#followNext(waiting);
    if (team) this.#paging.followUnattended(this.#sources, this.#totals.unreserved, serverNow());
    this.unloadedCount = this.#totals.countUnloaded({}, waiting, this.#totals.unreserved) ?? 0;
    if (team) this.myUnloadedCount = this.#totals.countUnloaded({ assignee: team.user }, this.queue.myWaiting) ?? 0;
    const othersText = this.#showReservedToggle(waiting, others);
    const empty = {
      waiting: `${t("desk.nobody_waiting")} ${othersText}`,
      mine: t("desk.mine_empty"),
      online: t("desk.nobody_online"),
      all: t("desk.all_empty"),
    };
    const unfiltered = this.queue.buildLists(this.#totals.showsReserved ? [...this.queue.waits.keys()] : waiting, currentLocale());
    for (const list of TABS) {
      if (list === "all" && isSearch(this.query)) {
        this.#showFound(selected);
        continue;
      }
      const { filter } = this.lastingFilter.switchTab(this.query, list);
      const getEarlierLabels = (/** @type {string} */ name) => (list === "all" ? roster.summary(name).earlierLabels : null);
      const known = unfiltered[list].filter((name) => matchesFilter(filter, name, this.#getCase(name), getEarlierLabels(name)));
      const sections = this.#split(list, filter, known);
      const isNext = this.queue.goesByRows ? (/** @type {string} */ name) => this.queue.isNextRow(name) : undefined;
      const { rows, next } =
        list === "online" ? { rows: known } : this.#paging.follow(sections, selected, list === this.#currentList, isNext);
      // Only the list of one assignee's customers goes without the running chats.
      const hasRunning = list === "waiting" && filter.assignee === undefined;
      const [running, unattended] = hasRunning ? [this.running.names, this.running.unattended] : [[], []];
      const shown = [...new Set([...running, ...rows, ...unattended])];
      this.#accountsByList[list] = shown;
      this.#nextQueries[list] = next;
      const isFiltered = (list === "all" ? roster.names : unfiltered[list]).length > 0;
      const emptyText = isFiltered ? t("people.no_match") : empty[list];
      const reservedNote = list === "waiting" ? othersText : "";
      const source = list === "online" ? presence : inbox;
      const loadState = (next && inbox.getPageState(next)) ?? source.loadState;
      // A line of progress would move the rows that have already arrived.
      const isFilling = inbox.hasQueue && shown.length > 0 && loadState.state === "loading";
      showLoadState(byId(`${list}-panel`, HTMLElement), isFilling ? LOADED : loadState, t(`desk.${list}`));
      const footer = shown.length > 0 || !source.isLoaded || next ? reservedNote : emptyText;
      const moreLabel = next ? t("people.more") : "";
      const getGroup = (/** @type {string} */ name) => {
        if (list !== "waiting") return "";
        if (running.includes(name)) return "running";
        if (unattended.includes(name) && !rows.includes(name)) return "unattended";
        return presence.isHere(name) ? "here" : "by_deadline";
      };
      this.#lists[list].show(shown, { selected, footer, moreLabel, getGroup, isHeld: this.selection.isActive });
      const total = this.#totals.countList(list, filter, { known, listedCount: rows.length, hasMore: Boolean(next) });
      setText(byId(`${list}-count`, HTMLElement), source.isLoaded ? formatTotal(total) : "");
      if (list === "waiting") this.#showHidden(filter, known, unfiltered.waiting, running);
    }
    if (this.#toReveal) this.#lists.waiting.focus(this.#toReveal);
    this.#toReveal = "";
    this.#moveFocus();
    const waits = waiting.flatMap((name) => this.queue.waits.get(name) ?? []);
    this.#heading.selected = selected;
    this.#heading.show(waits, this.running, presence.people);
    this.#sources.mentions?.showCount();
  }

  /**
   * @param {string[]} waiting
   * @param {string[]} others
   * @returns {string} the line that counts the hidden customers of colleagues and bots
   */
  #showReservedToggle(waiting, others) {
    const { filter } = this.lastingFilter.switchTab(this.query, "waiting");
    const { showsReserved, withBots } = this.#totals;
    const count = this.#totals.countReserved(filter, waiting, others);
    const number = this.#totals.select(filter, withBots).length;
    const show = count > 0 ? "desk.show_theirs" : "desk.show_bots";
    const hide = count > 0 ? "desk.hide_theirs" : "desk.hide_bots";
    setText(this.#reservedToggle, t(showsReserved ? hide : show));
    this.#reservedToggle.hidden = count + number === 0;
    const texts = [count && t("desk.with_colleagues", { count }), number && t("desk.with_bots", { number })];
    return showsReserved ? "" : texts.filter(Boolean).join(" ");
  }

  /** @param {string | null} selected */
  #showFound(selected) {
    const { found } = this;
    // A search that preceded the connection would miss erasures.
    if (this.#isSearchDue && this.#sources.inbox.isLoaded) {
      this.#isSearchDue = false;
      found.matches.find((before) => this.fetchMatches({ before }));
    }
    found.follow(selected, (name) => this.queue.isNextRow(name));
    const { shown, hasMore, byName } = found;
    const { page } = found.matches;
    this.#accountsByList.all = shown;
    this.#nextQueries.all = undefined;
    const emptyText = t(page?.words ? "search.try_less" : "search.nothing");
    const footer = byName.size === 0 && page?.next === null ? emptyText : "";
    const olderLabel = page?.next ? t("search.older") : "";
    const moreLabel = hasMore ? t("people.more") : olderLabel;
    this.#lists.all.reset(); // matches keep their order, and a withdrawn one must not linger
    this.#lists.all.show(shown, { selected, footer, moreLabel, isHeld: false });
    showLoadState(byId("all-panel", HTMLElement), LOADED, "");
    setText(byId("all-count", HTMLElement), "");
  }

  /** During a search, the focus waits on the tab. It moves on to the rows unless the agent took it. */
  #moveFocus() {
    const tab = byId(`${this.#currentList}-tab`, HTMLElement);
    const shouldMove = this.#wantsFocus?.() || (this.#isFocusWaiting && document.activeElement === tab);
    this.#wantsFocus = null;
    this.#isFocusWaiting = shouldMove && this.found.matches.isPending;
    if (shouldMove) (this.shown.length > 0 ? this : tab).focus();
  }

  /**
   * Split a list into the parts that the node lists separately.
   * @param {ListName} list
   * @param {ListFilter} filter
   * @param {string[]} rows
   * @returns {import("./paging.js").Section[]}
   */
  #split(list, filter, rows) {
    if (list === "waiting") return [{ query: makeQuery("waiting", filter, this.#totals.shownFilters), rows }];
    if (filter.status === "snoozed") return [{ query: makeQuery("snoozed", filter), rows }];
    if (list !== "mine" && filter.status !== "open") return [{ query: makeQuery("all", filter), rows }];
    const own = list === "mine" ? [`assignee:${this.#sources.team?.user}`] : [];
    return [
      { query: makeQuery("waiting", filter, own), rows: rows.filter((name) => this.queue.waits.has(name)) },
      { query: makeQuery(list === "mine" ? list : "all", filter), rows: rows.filter((name) => !this.queue.waits.has(name)) },
    ];
  }

  /**
   * Show how many customers the filter of "waiting" hides. While another list is open, the tab
   * shows both numbers, such as "8/17".
   * @param {ListFilter} filter
   * @param {string[]} known its rows in the roster
   * @param {string[]} unfiltered
   * @param {string[]} running the running chats, which the filter does not hide
   */
  #showHidden(filter, known, unfiltered, running) {
    const isFiltered = this.#sources.inbox.isLoaded && isNarrowed({ tab: "waiting", filter });
    const isOpen = this.#currentList === "waiting";
    const inStrip = byId("filter-hidden", HTMLElement);
    const inTab = byId("waiting-total", HTMLElement);
    inStrip.hidden = !(isFiltered && isOpen);
    inTab.hidden = !isFiltered || isOpen;
    if (!isFiltered) return;
    const { hidden, all } = this.#totals.countHidden(filter, known, unfiltered, running);
    setText(inStrip, t("filter.hidden", { number: formatTotal(hidden) }));
    setText(inTab, `/${formatTotal(all)}`);
  }

  /**
   * Keep the customers loaded among whom `nextWaiting` chooses.
   * @param {string[]} waiting
   */
  #followNext(waiting) {
    const { inbox, team, directory } = this.#sources;
    if (!inbox.hasMore(QUEUE)) return;
    const filter = { ...this.filter, status: undefined, assignee: undefined };
    const fresh = this.#totals.select(filter, waiting).filter((name) => !this.queue.isSkipped(name) && !this.queue.getAnswerTime(name));
    const follow = (/** @type {string[]} */ filters, /** @type {string[]} */ rows) =>
      this.#paging.follow([{ query: makeQuery("waiting", filter, filters), rows }], this.#selected);
    const otherTeams = directory?.all.filter(({ id }) => directory.isOtherTeam(id)) ?? [];
    const ofMyTeams = fresh.filter((name) => !directory?.isOtherTeam(this.#getCase(name)?.team));
    follow(this.#totals.unreserved, fresh);
    follow([...this.#totals.unreserved, ...otherTeams.map(({ id }) => `-team:${id}`)], ofMyTeams);
    if (team) follow([`assignee:${team.user}`], fresh.filter((name) => this.queue.isMine(name)));
  }

  /** Return the start of `snoozed`, and load what it lacks. */
  followSnoozed() {
    // The first page usually has all. A filter per colleague is slow, and changes when one leaves.
    const isBegun = this.#sources.inbox.getEnd(makeQuery("snoozed", {})) !== undefined;
    const query = makeQuery("snoozed", {}, isBegun ? this.#totals.unreserved : []);
    return this.#paging.follow([{ query, rows: this.queue.snoozed }], null).rows;
  }

  get showsOnline() {
    return this.#currentList === "online";
  }

  /** @param {Map<string, string>} scheduled due times of this agent's answers, by customer */
  setScheduled(scheduled) {
    this.queue.scheduled = scheduled;
    this.#onChanged();
  }

  /** @param {boolean} isShown whether "waiting" includes the customers of colleagues and bots */
  showReserved(isShown) {
    this.#totals.showsReserved = isShown;
    this.reset();
    this.#onChanged();
  }

  /** @param {(name: string) => boolean} isGone selects erased or hidden customers */
  remove(isGone) {
    this.selection.remove(isGone);
    for (const name of TABS) this.#lists[name].remove(isGone);
    this.#onChanged();
  }

  /** Unfreeze the row order, after a filter change. */
  reset() {
    for (const name of TABS) this.#lists[name].reset();
  }

  /** @param {string} name account to scroll into view, if it is in the current list */
  reveal(name) {
    this.#lists[this.#currentList].reveal(name);
  }

  /** Whether the pointer or a finger is on the current list. */
  get isPointedAt() {
    return this.#lists[this.#currentList].isPointedAt;
  }

  /** @param {string} name whether the customer's row is on the screen */
  isInView(name) {
    return this.#lists[this.#currentList].isInView(name);
  }

  /** Whether a list is on the screen; on small screens, another pane may replace the lists. */
  get isVisible() {
    return byId("people", HTMLElement).clientHeight > 0;
  }

  /** @param {string} [name] the row of the current list to focus; by default the selected one */
  focus(name) {
    this.#lists[this.#currentList].focus(name);
  }

  /**
   * After the next render, focus the current list, or its tab if the list is then empty.
   * @param {() => boolean} [isWanted] asked only then, since the agent may move on meanwhile
   */
  requestFocus(isWanted = () => true) {
    this.#wantsFocus = isWanted;
    this.#onChanged();
  }

  get #currentList() {
    return this.query.tab;
  }

  /** @param {string} name */
  #getTurn(name) {
    return this.running.getTurn(name, this.queue.getWait(name), serverNow());
  }

  /**
   * @param {HTMLElement} item
   * @param {string} name
   * @param {ListName} list the list that shows the row
   */
  #updateRow(item, name, list) {
    const match = this.found.byName.get(name);
    this.rows.update(item, name, {
      isSelected: name === this.#selected && !this.selection.isActive,
      wait: this.queue.getWait(name),
      turn: list === "waiting" ? this.#getTurn(name) : undefined,
      canPick: !this.#isReadOnly,
      isPicked: this.selection.isActive ? this.selection.picked.has(name) : undefined,
      answerTime: this.queue.getAnswerTime(name),
      isInQueue: list === "waiting",
      distinction: match?.unverified ? t("person.unverified") : this.namesakes.getDistinction(name),
      match,
      words: this.found.matches.page?.words,
    });
  }
}

/** @param {import("../state/list-totals.js").Total} total */
function formatTotal({ count, isExact }) {
  return `${formatCount(count)}${isExact ? "" : "+"}`;
}
