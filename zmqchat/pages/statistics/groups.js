/**
 * The table of "Over time", grouped by agent, label, team, site or channel.
 *
 * @typedef {import("./requests.js").Summary} Summary
 * @typedef {import("./requests.js").Report} Report
 * @typedef {keyof typeof GROUPINGS} Grouping
 * @typedef {{report: Report, by: Grouping, rows: Summary[]}} Table
 */

import { kindName, listUsedKinds } from "../shell/channel-kinds.js";
import { staffName } from "../shell/staff-name.js";
import { byId, make } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { getTeamName, hasChoices, offerAgents } from "./filters.js";
import { openOnClick } from "./listing.js";
import {
  BOT_TOPICS,
  CONVERSATIONS,
  describeRatings,
  formatMetric,
  hasConversations,
  SATISFACTION,
  TIME_TO_DONE,
  TOPICS,
  UNANSWERED,
  USUAL_WAIT,
  WITHIN_TARGET,
} from "./metrics.js";
import { fetchData, ReportView } from "./requests.js";

const METRICS = [CONVERSATIONS, USUAL_WAIT, WITHIN_TARGET, UNANSWERED, TOPICS, TIME_TO_DONE, SATISFACTION];
const GROUPINGS = /** @type {const} */ ({
  agent: { name: "table.by_agent", heading: "trend.agent", none: "table.no_agent" },
  label: { name: "table.by_label", heading: "trend.label", none: "table.no_label" },
  team: { name: "table.by_team", heading: "trend.team", none: "table.no_team" },
  site: { name: "table.by_site", heading: "details.site", none: "table.no_site" },
  channel: { name: "table.by_channel", heading: "filter.channel", none: "route.chat" },
});

const [section, container] = ["groups", "breakdown"].map((id) => byId(id, HTMLElement));
const buttons = [...byId("groupings", HTMLElement).querySelectorAll("button")];
const view = new ReportView(load, show, () => container.replaceChildren());

/** @type {Report} */
let report;
/** @type {Grouping} */
let grouping = history.state?.grouping ?? "agent";

export function activateGroups() {
  for (const button of buttons) button.addEventListener("click", () => select(button));
}

/** Stop loading the table of outdated filters. */
export function abortGroups() {
  view.close();
}

/**
 * Offer the groupings that this shop uses, and load the table.
 * @param {Report} newReport
 */
export function showGroups(newReport) {
  if (newReport === report) return;
  report = newReport;
  /** @type {Record<string, boolean>} */
  const isOffered = {
    agent: report.perAgent,
    label: hasChoices("label"),
    team: hasChoices("team"),
    site: report.hasSites,
    channel: listUsedKinds().length > 0,
  };
  for (const button of buttons) button.hidden = !isOffered[button.value];
  const offered = buttons.filter(({ hidden }) => !hidden);
  section.hidden = offered.length === 0;
  if (!section.hidden) select(offered.find(({ value }) => value === grouping) ?? offered[0]);
}

/** @param {HTMLButtonElement} chosen */
function select(chosen) {
  grouping = /** @type {Grouping} */ (chosen.value);
  history.replaceState({ ...history.state, grouping }, "");
  for (const button of buttons) button.setAttribute("aria-pressed", String(button === chosen));
  view.applyFilters();
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Table>}
 */
async function load(signal) {
  const query = { ...report.filters, by: grouping };
  return { report, by: grouping, rows: await fetchData("/api/numbers/groups", query, signal) };
}

/** @param {Table} table */
function show(table) {
  const { by, rows } = table;
  container.dataset["i18nLabel"] = GROUPINGS[by].name;
  container.setAttribute("aria-label", t(GROUPINGS[by].name));
  if (by === "agent") offerAgents(rows);
  if (rows.length === 0) return container.replaceChildren(make("p", "empty", t("table.empty")));
  const headings = [GROUPINGS[by].heading, ...METRICS.map(({ name }) => name)].map((key) =>
    Object.assign(make("th", "", t(key)), { scope: "col" }),
  );
  const body = make("tbody", "", ...rows.flatMap((row) => makeRows(table, row)));
  container.replaceChildren(make("table", "", make("thead", "", make("tr", "", ...headings)), body));
}

/**
 * Make a group's row. A bot has a second one, which says what became of its topics.
 * @param {Table} table
 * @param {Summary} row
 */
function makeRows({ report: { filters, total }, by }, row) {
  const { key, withinTarget, missedTarget } = row;
  const name = by === "agent" ? staffName(row.name) : row.name;
  const title = by === "team" ? getTeamName(key) : by === "channel" ? kindName(key) : name;
  const partName = key === "" ? t(GROUPINGS[by].none) : title;
  const isBot = row.isBot || total.isBot;
  /** @param {import("./metrics.js").Metric} metric */
  const makeValue = (metric) => {
    const [{ figure }, text] = [metric, formatMetric(metric, row)];
    const selection = { figure, filters, part: { by, key }, partName, withinTarget, missedTarget, isBot };
    return hasConversations(metric, row)
      ? openOnClick(make("button", "", text), () => selection)
      : make("span", "plain", metric === SATISFACTION ? "" : text);
  };
  const cells = METRICS.map((metric) => {
    const cell = make("div", "figure", makeValue(metric));
    if (metric === CONVERSATIONS) cell.prepend(makeShare(row.isBot ? 0 : row.conversations, total.conversations));
    if (metric === SATISFACTION) {
      cell.append(" ", make("span", "basis", describeRatings(row, "metric.of_ratings")));
    }
    return make("td", "", cell);
  });
  const header = Object.assign(make("th", "", make("bdi", "", partName)), { scope: "row" });
  if (row.isBot && !filters.agent) header.append(" ", make("span", "about", t("table.bot")));
  const main = make("tr", "", header, ...cells);
  if (!row.isBot) return [main];
  const outcomes = BOT_TOPICS.map((metric) => make("div", "figure", t(metric.name), " ", makeValue(metric)));
  const cell = Object.assign(make("td", "", make("div", "", ...outcomes)), { colSpan: cells.length + 1 });
  return [main, make("tr", "bot-topics", cell)];
}

/**
 * @param {number} part
 * @param {number} total
 */
function makeShare(part, total) {
  const bar = make("span");
  const share = part / Math.max(1, part, total);
  bar.style.width = `${100 * share}%`;
  return make("span", "share", bar);
}
