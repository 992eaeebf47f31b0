/**
 * A column chart of one metric per day or week. Each column opens its conversations.
 *
 * @typedef {import("./requests.js").Summary} Summary its `key` is the column's first day
 * @typedef {import("./requests.js").Report} Report
 * @typedef {import("./metrics.js").Metric} Metric
 */

import { byId, isRightToLeft, make } from "../ui/dom.js";
import { dateFormatter, t } from "../ui/i18n.js";
import { useArrowKeys } from "./arrow-keys.js";
import { openOnClick } from "./listing.js";
import {
  CONVERSATIONS,
  durationUnit,
  formatDuration,
  formatMetric,
  hasConversations,
  INCOMING,
  TIME_TO_DONE,
  TOPICS,
  UNANSWERED,
  USUAL_WAIT,
  WITHIN_TARGET,
} from "./metrics.js";
import { addDays, formatPeriod } from "./periods.js";

const METRICS = [CONVERSATIONS, INCOMING, UNANSWERED, USUAL_WAIT, WITHIN_TARGET, TOPICS, TIME_TO_DONE];
const MAX_LABELS = 7; // more columns get fewer labels, and are shown without the previous period
const MAX_GRID_LINES = 4;

const [menu, chart] = [byId("chart-metric", HTMLSelectElement), byId("days", HTMLElement)];
const formatDay = dateFormatter({ day: "numeric", month: "short", timeZone: "UTC" });
const formatWeekday = dateFormatter({ weekday: "short", day: "numeric", timeZone: "UTC" });

/**
 * @param {Report} current
 * @param {Report} previous the same number of days
 */
export function showChart(current, previous) {
  const { days, step } = current;
  METRICS.forEach(({ name }, index) => {
    const text = t(step === 1 ? "chart.per_day" : "chart.per_week", { name: t(name) });
    if (menu.options[index]) menu.options[index].text = text;
    else menu.add(new Option(text));
  });
  const metric = METRICS[menu.selectedIndex];
  const labelStep = Math.ceil(days.length / MAX_LABELS);
  const series = labelStep > 1 ? [current] : [previous, current];
  const values = series.flatMap((report) => report.days.map((day) => metric.getValue(day) ?? 0));
  const { axisMax, lines } = makeAxis(metric, Math.max(1, ...values));
  const formatDate = labelStep === 1 && step === 1 ? formatWeekday : formatDay;
  const groups = days.map((day, index) => {
    const columns = series.map((report) => {
      const column = makeColumn(metric, report, report.days[index], axisMax);
      column.classList.toggle("earlier", report === previous);
      return column;
    });
    const tick = index % labelStep === 0 ? make("span", "tick", formatDate(new Date(day.key))) : "";
    return make("span", "day", ...columns, tick);
  });
  const legend = series.map((report) =>
    make("span", report === previous ? "earlier" : "", formatPeriod(report.filters)),
  );
  byId("legend", HTMLElement).replaceChildren(...legend);
  const plot = make("div", "plot", ...lines, ...groups);
  plot.classList.toggle("dense", labelStep > 1);
  chart.replaceChildren(plot);
  chart.scrollLeft = chart.scrollWidth * (isRightToLeft() ? -1 : 1); // the latest days
  useArrowKeys(chart);
}

/**
 * @param {Metric} metric
 * @param {number} max
 */
function makeAxis(metric, max) {
  const unit = metric.format === formatDuration ? durationUnit(max) : null;
  const step = unit ? chooseGridStep(max / unit.size) * unit.size : chooseGridStep(max);
  const axisMax = Math.ceil(max / step) * step;
  const lines = [];
  for (let value = 0; value <= axisMax; value += step) {
    const text = unit ? t(unit.key, { count: value / unit.size }) : metric.format(value);
    const line = make("span", "line", make("span", "", text));
    line.style.insetBlockEnd = `${(100 * value) / axisMax}%`;
    lines.push(line);
  }
  return { axisMax, lines };
}

/**
 * @param {number} max
 * @returns {number} the grid line interval: 1, 2 or 5 times a power of ten
 */
function chooseGridStep(max) {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, max / MAX_GRID_LINES)));
  return power * ([1, 2, 5].find((factor) => max / (factor * power) <= MAX_GRID_LINES) ?? 10);
}

/**
 * @param {Metric} metric
 * @param {Report} report
 * @param {Summary} day
 * @param {number} axisMax the highest value on the axis
 */
function makeColumn(metric, report, day, axisMax) {
  if (!hasConversations(metric, day)) return make("span", "column");
  const [to] = [addDays(day.key, report.step - 1), report.filters.to].sort();
  const [filters, value] = [{ ...report.filters, from: day.key, to }, formatMetric(metric, day)];
  const bar = make("span", "bar", make("span", "value", value));
  bar.style.height = `${(100 * (metric.getValue(day) ?? 0)) / axisMax}%`;
  const column = make("button", "column", bar);
  column.title = [formatPeriod(filters), value].join(": ");
  column.setAttribute("aria-label", column.title);
  return openOnClick(column, () => ({ figure: metric.figure, filters, isBot: report.total.isBot }));
}
