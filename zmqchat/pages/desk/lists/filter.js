/**
 * The controls of the list's query: the tabs, the filter beside them, and the strip that describes it.
 *
 * @typedef {import("../state/query.js").Query} Query
 * @typedef {import("../state/filter-rules.js").ListFilter} ListFilter
 *
 * @typedef {object} FilterField
 * @property {keyof ListFilter} name
 * @property {string} title
 * @property {string} any the text of the choice that does not filter
 * @property {[string, string][]} choices values and their texts
 * @property {boolean} [isLoaded] whether a value that is no choice has been deleted
 */

import { staffName } from "../../shell/staff-name.js";
import { linkedFilter } from "../../shell/address.js";
import { kindName, listUsedKinds } from "../../shell/channel-kinds.js";
import { byId, make, setText } from "../../ui/dom.js";
import { dateFormatter, formatCount, t } from "../../ui/i18n.js";
import { Popover } from "../../ui/popover.js";
import { account, directory, lists, navigation, renderers, search, team } from "../components.js";
import { labels } from "../state/label-directory.js";
import { describeSearch } from "../search/search-status.js";
import { isSearch, parseLink, refine, TABS } from "../state/query.js";
import { describeDates, makeDateField, makeLabelled } from "./date-field.js";
import { activateTabs } from "./tabs.js";

const button = byId("filter-open", HTMLButtonElement);
const formatClock = dateFormatter({ timeStyle: "short" });

export function activateFilter() {
  activateTabs(byId("tabs", HTMLElement), chooseTab);
  button.addEventListener("click", openMenu);
  byId("filter-clear", HTMLElement).addEventListener("click", clear);
  byId("people", HTMLElement).addEventListener("keydown", ({ key }) => {
    if (key === "Escape" && isSearch(lists.query) && !lists.selection.isActive) clear();
  });
  byId("search-again", HTMLElement).addEventListener("click", () => lists.setQuery(lists.query));
  renderers.push(renderStrip, renderSearch);
  search.palette.sources.listLabels = () => labels.all;
  const linked = parseLink(linkedFilter);
  if (linked) navigation.setQuery(linked, false);
  if (linked?.tab === "waiting") lists.showReserved(true);
  if (!linked) restoreLastingFilter();
}

/** A filter in the URL, such as a bookmark's, replaces the stored one. */
function restoreLastingFilter() {
  const { query, lastingFilter } = lists;
  if (query.tab !== "waiting" || query.filter.assignee !== undefined) return;
  if (lists.isFiltered) lastingFilter.remember(query);
  else if (lastingFilter.isSet) navigation.setQuery(lastingFilter.query, false);
}

/**
 * @param {Query} query
 * @param {boolean} [isNew] whether Back returns to the previous query
 */
function choose(query, isNew) {
  lists.lastingFilter.remember(query);
  navigation.setQuery(query, isNew);
}

/** @param {HTMLElement} element */
function chooseTab({ id }) {
  const { query } = lists;
  const tab = TABS.find((name) => id === `${name}-tab`);
  if (tab && tab !== query.tab) choose(lists.lastingFilter.switchTab(query, tab), isSearch(query));
}

function clear() {
  choose({ tab: lists.query.tab, filter: {} });
  button.focus();
}

/** @returns {FilterField[]} */
function listFields() {
  const colleagues = (team?.others ?? []).map(({ user }) => choice(user, team?.getName(user) ?? user));
  const own = account && !account.auditor ? [choice(account.user, staffName(account.displayName))] : [];
  const kinds = listUsedKinds();
  return [
    {
      name: "status",
      title: t("filter.status"),
      any: t("desk.all"),
      choices: [
        ["open", t("filter.open")],
        ["urgent", t("case.urgent")],
        ["snoozed", t("desk.snoozed")],
        ["done", t("people.done")],
        ["blocked", t("people.blocked")],
      ],
    },
    {
      name: "assignee",
      title: t("filter.assignee"),
      any: t("filter.anyone"),
      choices: account ? [["", t("desk.assigned_to_nobody")], ...own, ...colleagues] : [],
    },
    {
      name: "team",
      title: t("team.title"),
      any: t("filter.all_teams"),
      choices: (directory?.withDeleted ?? []).map(({ id, name }) => choice(id, name)),
      isLoaded: directory?.state === "loaded",
    },
    {
      name: "label",
      title: t("filter.label"),
      any: t("labels.all"),
      choices: labels.all.map(({ id, name }) => choice(String(id), name)),
      isLoaded: labels.state === "loaded",
    },
    {
      name: "channel",
      title: t("filter.channel"),
      any: t("desk.all"),
      choices: kinds.length > 0 ? ["", ...kinds].map((kind) => choice(kind, kindName(kind))) : [],
    },
  ];
}

/**
 * @param {string} value
 * @param {string} text
 * @returns {[string, string]}
 */
function choice(value, text) {
  return [value, text];
}

function openMenu() {
  const before = lists.query;
  /** @param {Partial<Query>} changes all changes in one menu are one step for Back */
  const apply = (changes) => choose(refine(lists.query, changes), lists.query === before);
  const fields = listFields().filter(({ choices }) => choices.length > 0);
  const content = fields.map((field) => makeField(field, apply));
  content.push(makeDateField(before.dates ?? "", (dates) => apply({ dates })));
  const focus = content[0].querySelector("select") ?? undefined;
  new Popover({ id: "filter-menu", title: t("filter.title"), anchor: button, content, focus });
}

/**
 * @param {FilterField} field
 * @param {(changes: Partial<Query>) => void} apply
 */
function makeField({ name, title, any, choices }, apply) {
  const select = make("select", "", new Option(any), ...choices.map(([, text]) => new Option(text)));
  select.selectedIndex = choices.findIndex(([value]) => value === lists.filter[name]) + 1;
  select.addEventListener("change", () => {
    const value = choices[select.selectedIndex - 1]?.[0];
    apply({ filter: { ...lists.filter, [name]: value } });
  });
  return makeLabelled(name, title, select);
}

function renderStrip() {
  const isSet = lists.isFiltered;
  byId("filter-strip", HTMLElement).hidden = !isSet;
  button.classList.toggle("active", isSet);
  const { text = "", dates } = lists.query;
  const parts = isSet ? listFields().flatMap(describe) : [];
  if (dates) parts.push(describeDates(dates));
  setText(byId("filter-words", HTMLElement), text);
  setText(byId("filter-text", HTMLElement), parts.join(" · "));
}

function renderSearch() {
  const { matches, byName } = lists.found;
  const { page } = matches;
  const number = formatCount(byName.size) + (page?.next ? "+" : "");
  const total = page ? t("search.found_at", { number, time: formatClock(new Date(page.time)) }) : "";
  const isShown = isSearch(lists.query);
  setText(byId("search-status", HTMLElement), isShown ? describeSearch(matches, total) : "");
  byId("search-line", HTMLElement).hidden = !isShown;
}

/** @param {FilterField} field */
function describe({ name, title, choices, isLoaded }) {
  const value = lists.filter[name];
  if (value === undefined) return [];
  if (name === "assignee" && value) return t("desk.assigned_to", { name: team?.getName(value) ?? value });
  return choices.find(([other]) => other === value)?.[1] ?? (isLoaded ? t("filter.deleted", { name: title }) : title);
}
