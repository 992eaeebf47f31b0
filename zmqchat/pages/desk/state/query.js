/**
 * What the desk's list shows, and its form in the URL's fragment, which browsers send to no server.
 *
 * @typedef {import("../../client/protocol.js").Case} Case
 * @typedef {"waiting" | "mine" | "all" | "online"} Tab
 *
 * @typedef {object} Query
 * @property {Tab} tab
 * @property {import("./filter-rules.js").ListFilter} filter
 * @property {string} [text] words, and an address or a domain
 * @property {string} [dates] the name of a period, or "FIRST..LAST" with one or both days
 */

/** @type {readonly Tab[]} */
export const TABS = Object.freeze(["waiting", "mine", "all", "online"]);

const FILTERS = /** @type {const} */ (["status", "assignee", "team", "label", "channel"]);
const DAYS = /^(\d{4}-\d\d-\d\d)?\.\.(\d{4}-\d\d-\d\d)?$/;

/** @type {Readonly<Record<string, (state: Case) => boolean | undefined>>} */
export const STATUSES = Object.freeze({
  open: ({ status, snoozed }) => status !== "done" && !snoozed,
  urgent: ({ urgent }) => urgent,
  snoozed: ({ snoozed }) => snoozed,
  done: ({ status }) => status === "done",
  blocked: ({ blocked }) => blocked,
});

/** @param {Query} query whether its rows come from a search, instead of following events */
export function isSearch({ text, dates }) {
  return Boolean(text || dates);
}

/** @param {Query} query whether it shows only a part of its tab */
export function isNarrowed(query) {
  return isSearch(query) || FILTERS.some((name) => query.filter[name] !== undefined);
}

/**
 * Whether "Next customer" opens a conversation in its current state. The rows of a search stay in
 * the list when their state changes.
 * @param {Query["filter"]} filter
 * @param {Case | null} state
 */
export function hasWantedStatus({ status = "open" }, state) {
  const required = status === "urgent" ? [status, "open"] : [status];
  return state !== null && required.every((name) => STATUSES[name](state));
}

/**
 * Text, dates, status and assignee lead to "All". Only a link filters "Waiting" by assignee.
 * @param {Query} query
 * @param {Partial<Query>} changes
 * @returns {Query}
 */
export function refine(query, changes) {
  const refined = { ...query, ...changes };
  const { status, assignee } = refined.filter;
  const needsAll = isSearch(refined) || (status ?? assignee) !== undefined;
  return needsAll ? { ...refined, tab: "all" } : refined;
}

/**
 * A new search drops the list's filters, since its suggestions ignore them. A changed one keeps them.
 * @param {Query} query
 * @param {Partial<Query>} changes
 */
export function searchFrom(query, changes) {
  return refine(isSearch(query) ? query : { ...query, filter: {} }, changes);
}

/**
 * @param {Query} query
 * @returns {string} "" for the whole queue
 */
export function toFragment(query) {
  if (query.tab === "waiting" && !isNarrowed(query)) return "";
  const parameters = new URLSearchParams({ list: query.tab });
  if (query.text) parameters.set("q", query.text);
  if (query.dates) parameters.set("dates", query.dates);
  for (const name of FILTERS) {
    const value = query.filter[name];
    if (value !== undefined) parameters.set(name, name === "channel" ? value || "chat" : value);
  }
  return `#${parameters}`;
}

/**
 * @param {string} fragment its invalid parts are left out
 * @returns {Query}
 */
export function parseFragment(fragment) {
  const parameters = new URLSearchParams(fragment.slice(1));
  const get = (/** @type {string} */ name) => parameters.get(name)?.trim() || undefined;
  const filter = {
    status: Object.keys(STATUSES).find((status) => status === get("status")),
    assignee: parameters.get("assignee") ?? undefined,
    team: get("team"),
    label: get("label")?.match(/^[1-9]\d*$/)?.[0],
    channel: get("channel") === "chat" ? "" : get("channel"),
  };
  const tab = TABS.find((name) => name === get("list")) ?? "waiting";
  const dates = getTimeRange(get("dates"), new Date()) ? get("dates") : undefined;
  const query = { tab, filter, text: get("q"), dates };
  const isQueue = get("list") === "waiting" && !isSearch(query) && !filter.status;
  return isQueue ? query : refine(query, {});
}

/**
 * @param {URLSearchParams} parameters of a link such as `/desk?assignee=ben`
 * @returns {Query | null} null if they name no list
 */
export function parseLink(parameters) {
  const query = parseFragment(`#${parameters}`);
  const { assignee, channel } = query.filter;
  if (parameters.get("list") === "waiting")
    return { tab: "waiting", filter: { assignee, channel } };
  if ((assignee ?? channel) === undefined) return null;
  return { tab: "all", filter: { status: "open", assignee, channel } };
}

/**
 * @param {string | undefined} dates
 * @param {Date} now
 * @returns {{since?: number, until?: number} | null} local midnights; null without valid dates
 */
export function getTimeRange(dates, now) {
  const [year, month, day] = [now.getFullYear(), now.getMonth(), now.getDate()];
  const thisMonth = new Date(year, month).getTime();
  if (dates === "today") return { since: new Date(year, month, day).getTime() };
  if (dates === "7-days") return { since: new Date(year, month, day - 6).getTime() };
  if (dates === "this-month") return { since: thisMonth };
  if (dates === "last-month")
    return { since: new Date(year, month - 1).getTime(), until: thisMonth };
  const [first, last] = splitDays(dates);
  const since = first ? getMidnight(first, 0) : undefined;
  const until = last ? getMidnight(last, 1) : undefined;
  const isValid = (first || last) && [since, until].every((time) => (time ?? 0) >= 0);
  return isValid ? { since, until } : null;
}

/**
 * @param {string} [dates]
 * @returns {string[]} the first and the last day, in order; "" for an open end
 */
export function splitDays(dates = "") {
  const [, first = "", last = ""] = DAYS.exec(dates) ?? [];
  return last && last < first ? [last, first] : [first, last];
}

/**
 * @param {string} day
 * @param {number} daysLater
 */
function getMidnight(day, daysLater) {
  const date = new Date(`${day}T00:00`);
  return date.setDate(date.getDate() + daysLater);
}
