/**
 * The desk's four lists: waiting, mine, online and all.
 *
 * The waiting list has urgent cases first, then the longest wait, and omits cases assigned to
 * available colleagues. The other lists are sorted by latest message. Customers without messages
 * follow in name order. Closed cases are hidden or moved to the end, except in "all".
 *
 * @typedef {import("./roster.js").Roster} Roster
 * @typedef {import("./presence.js").Presence} Presence
 * @typedef {import("./team.js").Team} Team
 * @typedef {import("./mentions.js").Mentions} Mentions
 * @typedef {import("../ui/display-names.js").DisplayNames} DisplayNames
 * @typedef {import("../chat/typing.js").TypingTracker} TypingTracker
 *
 * @typedef {"waiting" | "mine" | "online" | "all"} ListName
 */

import { byId, setText } from "../ui/dom.js";
import { Filter } from "./filter.js";
import { PeopleList } from "./people.js";
import { typingText } from "../chat/typing-text.js";
import { matcher } from "../ui/search-text.js";
import { currentLocale, t } from "../i18n.js";

const MAX_LINE_CHARS = 120; // as much as fits in a row
const MAX_NAME_MATCHES = 5;

/** @type {readonly ListName[]} */
const LISTS = Object.freeze(["waiting", "mine", "online", "all"]);

export class Lists {
  #sources;
  #desk;
  #hasDraft;
  #filter;
  #onSelect;
  /** @type {string | null} */
  #selected = null;
  /** @type {Map<string, number>} number of customers per display name */
  #nameCounts = new Map();
  /** @type {Record<ListName, PeopleList>} */
  #lists;
  /** @type {Record<ListName, string[]>} the rows of each list */
  #rows = { waiting: [], mine: [], online: [], all: [] };

  /**
   * @param {object} sources
   * @param {Roster} sources.roster
   * @param {Presence} sources.presence
   * @param {DisplayNames} sources.names
   * @param {TypingTracker} sources.typingTracker
   * @param {Team | null} sources.team null if all agents share one account
   * @param {import("./team-directory.js").TeamDirectory | null} sources.directory
   * @param {Mentions | null} sources.mentions null if all agents share one account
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
    this.#desk = desk;
    this.#hasDraft = hasDraft;
    this.#onSelect = onSelect;
    const parts = { onSelect, onMore, onRelease: onChanged };
    const list = (/** @type {ListName} */ name) => {
      const getPerson = (/** @type {string} */ person) => this.#buildRow(person, name);
      return new PeopleList(byId(`${name}-panel`, HTMLElement), { ...parts, getPerson });
    };
    this.#lists = {
      waiting: list("waiting"),
      mine: list("mine"),
      online: list("online"),
      all: list("all"),
    };
    byId("mine-tab", HTMLElement).hidden = sources.team === null || isReadOnly;
    this.#filter = new Filter(byId("filter", HTMLInputElement), {
      onChanged: () => {
        this.reset();
        onChanged();
      },
      onDown: () => this.focus(),
      onEnter: () => this.#selectFirst(),
    });
    byId("tabs", HTMLElement).addEventListener("change", () => this.#filter.clear());
  }

  /** @returns {string[]} the accounts in the current list, in order */
  get shown() {
    return this.#rows[this.#currentList];
  }

  /**
   * @param {string | null} selected
   * @param {boolean} hasMore whether older conversations remain to be loaded
   */
  show(selected, hasMore) {
    const { roster, presence, names } = this.#sources;
    const { people, isLoaded } = presence;
    this.#selected = selected;
    this.#countNames([...roster.names, ...[...people.keys()].filter((name) => !roster.has(name))]);
    const { waiting, others } = this.#findWaiting();
    const othersText = others > 0 ? t("desk.with_colleagues", { count: others }) : "";
    const empty = {
      waiting: `${t("desk.nobody_waits")} ${othersText}`,
      mine: t("desk.nothing_mine"),
      online: isLoaded ? t("desk.nobody_online") : "",
      all: t("desk.nobody_wrote"),
    };
    const unfiltered = this.#buildLists(waiting);
    const accepts = (/** @type {string} */ name) =>
      this.#filter.accepts(names.get(name), name, this.#teamName(name));
    for (const name of LISTS) {
      this.#rows[name] = unfiltered[name].filter(accepts);
      const more = hasMore && name === "all";
      const notFound = t(more ? "people.none_found_yet" : "people.none_found");
      const emptyText = this.#filter.isEmpty ? empty[name] : notFound;
      const below = name === "waiting" ? othersText : "";
      const footer = this.#rows[name].length > 0 ? below : emptyText;
      this.#lists[name].show(this.#rows[name], { selected, footer, hasMore: more });
      const count = `${unfiltered[name].length}${more ? "+" : ""}`;
      setText(byId(`${name}-count`, HTMLElement), count);
    }
    this.#showWaitingBadge(this.myWaitingCount);
  }

  /** Release the frozen row order, after a filter change or an erasure. */
  reset() {
    for (const name of LISTS) this.#lists[name].reset();
  }

  /** @param {number} count */
  #showWaitingBadge(count) {
    const badge = byId("mine-waiting", HTMLElement);
    const [number, label] = /** @type {HTMLElement[]} */ ([...badge.children]);
    badge.hidden = count === 0;
    setText(number, String(count));
    setText(label, t("desk.mine_waiting", { count }));
  }

  /**
   * Whether another customer has the same display name.
   * @param {string} name the customer's account
   */
  hasDuplicateName(name) {
    return (this.#nameCounts.get(this.#sources.names.get(name)) ?? 0) > 1;
  }

  /** @param {string} text @returns {string[]} the first few accounts with a matching name */
  findByName(text) {
    const { roster, presence, names } = this.#sources;
    const matches = matcher(text);
    return [...new Set([...roster.names, ...presence.people.keys()])]
      .filter((name) => matches(names.get(name)))
      .slice(0, MAX_NAME_MATCHES);
  }

  /** @param {string} name account to scroll into view, if it is in the current list */
  reveal(name) {
    if (!this.shown.includes(name)) this.#filter.clear();
    this.#lists[this.#currentList].reveal(name);
  }

  /** Focus the selected row of the current list. */
  focus() {
    this.#lists[this.#currentList].focus();
  }

  /** @returns {string[]} customers waiting for this agent or any agent, longest wait first */
  get waiting() {
    return this.#findWaiting().waiting;
  }

  /**
   * @param {string | null} current the open conversation
   * @returns {string | null} the next waiting conversation that is assigned to this agent or that
   *   no colleague is viewing; conversations of other teams come last
   */
  nextWaiting(current) {
    const { waiting } = this;
    const after = waiting.indexOf(current ?? "") + 1;
    const others = [...waiting.slice(after), ...waiting.slice(0, after)];
    const isFree = (/** @type {string} */ name) =>
      name !== current && (this.#isMine(name) || this.#colleagueActivity(name).length === 0);
    const { roster, directory } = this.#sources;
    const isOwn = (/** @type {string} */ name) =>
      this.#isMine(name) || !directory?.isOtherTeam(roster.summary(name).case?.team);
    const free = others.filter(isFree);
    return free.find(isOwn) ?? free[0] ?? null;
  }

  /** @param {string} name */
  #teamName(name) {
    const { roster, directory } = this.#sources;
    return directory?.getName(roster.summary(name).case?.team) ?? "";
  }

  /**
   * @param {string} name
   * @returns {import("../chat/typing.js").UserActivity[]} colleagues' activity in the conversation
   */
  #colleagueActivity(name) {
    return this.#sources.typingTracker.get(name).filter(({ user }) => user !== name);
  }

  /** @returns {number} the number of this agent's waiting customers */
  get myWaitingCount() {
    return this.waiting.filter((name) => this.#isMine(name)).length;
  }

  /** @param {string} name */
  #isMine(name) {
    const { roster, team } = this.#sources;
    return team?.isMine(roster.summary(name).case) ?? false;
  }

  /** Return the waiting customers, and how many more are waiting for available colleagues. */
  #findWaiting() {
    const { roster, team } = this.#sources;
    const since = (/** @type {string} */ name) => roster.summary(name).case?.waitingSince ?? "";
    const all = roster.names.filter((name) => since(name) !== "");
    const waiting = all.filter((name) => !team?.reservedFor(roster.summary(name).case));
    const isUrgent = (/** @type {string} */ name) => roster.summary(name).case?.urgent ?? false;
    const rank = (/** @type {string} */ name) => `${isUrgent(name) ? 0 : 1}${since(name)}`;
    waiting.sort((left, right) => (rank(left) < rank(right) ? -1 : 1));
    return { waiting, others: all.length - waiting.length };
  }

  /**
   * @param {string[]} waiting
   * @returns {Record<ListName, string[]>}
   */
  #buildLists(waiting) {
    const { roster, presence, names, mentions } = this.#sources;
    const { compare } = new Intl.Collator(currentLocale());
    const withoutMessages = [...presence.people.keys()].filter((name) => !roster.has(name));
    withoutMessages.sort((left, right) => compare(names.get(left), names.get(right)));
    const isDone = (/** @type {string} */ name) => roster.summary(name).case?.status === "done";
    const isMine = (/** @type {string} */ name) => this.#isMine(name);
    const waits = (/** @type {string} */ name) => roster.summary(name).case?.waitingSince ?? null;
    const mine = roster.names.filter((name) => isMine(name) && !isDone(name));
    const mentioned = roster.names.filter((name) => mentions?.isListed(name));
    const online = roster.names.filter((name) => presence.people.has(name));
    return {
      waiting,
      mine: [
        ...new Set([
          ...waiting.filter(isMine),
          ...mentioned,
          ...mine.filter((name) => waits(name) === null),
        ]),
      ],
      online: [
        ...online.filter((name) => !isDone(name)),
        ...withoutMessages,
        ...online.filter(isDone),
      ],
      all: roster.names,
    };
  }

  get #currentList() {
    return LISTS.find((name) => !byId(`${name}-panel`, HTMLElement).hidden) ?? "all";
  }

  #selectFirst() {
    const [first] = this.shown;
    if (first !== undefined) this.#onSelect(first);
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
   * @param {string} name
   * @param {ListName} list the list that shows the row
   * @returns {import("./people.js").Person}
   */
  #buildRow(name, list) {
    const { roster, presence, names, typingTracker, team, mentions } = this.#sources;
    const displayName = names.get(name);
    const { newest, lastTime, case: caseState } = roster.summary(name);
    const mine = list === "waiting" ? t("case.is_mine") : ""; // as opposed to unassigned
    const assignee = this.#isMine(name) ? mine : (team?.assigneeName(caseState) ?? "");
    const viewing = this.#colleagueActivity(name).filter((hint) => !hint.typing);
    const typing = typingTracker.get(name).filter((hint) => hint.typing);
    return {
      name,
      displayName,
      hasDuplicateName: this.hasDuplicateName(name),
      presence: presence.people.get(name) ?? "offline",
      unread: roster.unreadCount(name),
      selected: name === this.#selected,
      line: newest ? this.#preview(newest) : "",
      isFile: Boolean(newest?.file),
      time: lastTime,
      waitingSince: caseState?.waitingSince ?? "",
      isDone: caseState?.status === "done",
      isUrgent: caseState?.urgent ?? false,
      assignee: assignee || typingText(viewing, name),
      teamName: this.#teamName(name),
      from: mentions?.getAuthor(name) ?? "",
      hasDraft: this.#hasDraft(name),
      typingLabel: typingText(typing, name),
    };
  }

  /** @param {import("../net/protocol.js").Message} message */
  #preview({ sender, agent, msg }) {
    const start = msg.slice(0, MAX_LINE_CHARS).replace(/[\ud800-\udbff]$/, ""); // split surrogate
    const text = start.replace(/\s+/g, " ");
    if (sender !== this.#desk) return text;
    const isNamed = agent !== null && agent !== this.#desk;
    return t("people.by", { name: isNamed ? agent : t("people.desk"), text });
  }
}
