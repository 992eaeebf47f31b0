/**
 * The "Over time" view: a period's figures beside those of the previous one, two charts and a table.
 *
 * @typedef {import("./requests.js").Report} Report
 */

import { byId, make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { showBusyHours } from "./busy-hours.js";
import { showChart } from "./chart.js";
import { activateFilters, allowAgentFilter, currentFilters, isEditingDate } from "./filters.js";
import { abortGroups, activateGroups, showGroups } from "./groups.js";
import { closeListing, openOnClick } from "./listing.js";
import {
  CONVERSATIONS,
  describeChange,
  formatMetric,
  HELPED,
  INCOMING,
  SATISFACTION,
  TIME_TO_DONE,
  TOPICS,
  UNANSWERED,
  USUAL_WAIT,
  WITHIN_TARGET,
} from "./metrics.js";
import { countDays, formatPeriod, getPreviousPeriod } from "./periods.js";
import { csvUrl, fetchReport, ReportView } from "./requests.js";
import { fillTile } from "./tiles.js";

const COUNTS = [INCOMING, CONVERSATIONS, UNANSWERED, TOPICS];
const TYPING_PAUSE_MS = 400; // a date field changes with every key

const [totals, charts] = ["totals", "charts"].map((id) => byId(id, HTMLElement));
const [compared, junk] = ["compared", "junk"].map((id) => byId(id, HTMLElement));

/**
 * @param {import("../client/protocol.js").Account} account
 * @param {URLSearchParams} params
 */
export async function showOverTime(account, params) {
  const view = new ReportView(load, show, clear);
  const [controls, content] = ["controls", "history"].map((id) => byId(id, HTMLElement));
  byId("chart-metric", HTMLElement).addEventListener("change", () => view.render());
  activateGroups();
  await activateFilters(account, params, () => {
    if (!content.hidden) closeListing(); // it belongs to the previous filters
    Object.assign(byId("save", HTMLElement), { href: csvUrl(currentFilters()), hidden: false });
    abortGroups();
    view.applyFilters();
  });
  controls.hidden = content.hidden = false;
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Report[]>} the selected period, and the previous one
 */
async function load(signal) {
  const filters = currentFilters();
  if (isEditingDate()) await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE_MS));
  const previous = getPreviousPeriod(filters);
  const lag = String(countDays({ from: previous.from, to: filters.from }) - 1);
  const periods = [filters, { ...filters, ...previous, lag }];
  return Promise.all(periods.map((period) => fetchReport(period, signal)));
}

/** @param {Report[]} reports */
function show([current, previous]) {
  allowAgentFilter(current.perAgent); // per-agent statistics can be turned off
  const metrics = [...COUNTS, USUAL_WAIT, WITHIN_TARGET, SATISFACTION, TIME_TO_DONE];
  if (current.total.helped || previous.total.helped) metrics.push(HELPED);
  totals.replaceChildren(...metrics.map((metric) => makeTile(metric, current, previous)));
  charts.hidden = false;
  setText(compared, t("change.compared", { period: formatPeriod(previous.filters) }));
  if (previous.isCutOff) compared.append(" · ", t("change.same_time"));
  setText(junk, current.omittedJunk ? t("trend.junk", { count: current.omittedJunk }) : "");
  // The file follows the page's language.
  Object.assign(byId("save", HTMLElement), { title: t("trend.export"), href: csvUrl(currentFilters()) });
  showChart(current, previous);
  showBusyHours(current);
  showGroups(current);
}

function clear() {
  totals.replaceChildren();
  compared.replaceChildren();
  junk.replaceChildren();
  charts.hidden = byId("groups", HTMLElement).hidden = true;
}

/**
 * @param {import("./metrics.js").Metric} metric
 * @param {Report} current
 * @param {Report} previous
 */
function makeTile(metric, { filters, total, hasHours }, previous) {
  const tile = make("button");
  fillTile(tile, {
    name: metric === USUAL_WAIT && hasHours ? "metric.usual_wait_open" : metric.name,
    value: formatMetric(metric, total),
    ...describeChange(metric, total, previous.total),
  });
  const { withinTarget, missedTarget, isBot } = total;
  return openOnClick(tile, () => ({ figure: metric.figure, filters, withinTarget, missedTarget, isBot }));
}
