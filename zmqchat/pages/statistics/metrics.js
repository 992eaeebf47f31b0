/**
 * The main metrics: how each is named, formatted and compared.
 *
 * @typedef {import("./requests.js").Summary} Summary
 * @typedef {import("../ui/i18n.js").Key} Key
 *
 * @typedef {object} Metric
 * @property {import("./listing.js").Figure} figure selects the conversations behind it
 * @property {Key} name
 * @property {(summary: Summary) => number | null} getValue null if there is no data
 * @property {(value: number) => string} format
 * @property {boolean} [isLowerBetter]
 */

import { serverNow } from "../client/clock.js";
import { currentLocale, t } from "../ui/i18n.js";

const MIN_RATINGS = 10; // for a percentage
const MIN_CHANGE = 0.05; // smaller changes are neither good nor bad

/** @type {Metric} */
export const INCOMING = {
  figure: "busy",
  name: "metric.incoming",
  getValue: ({ incoming }) => incoming ?? null,
  format: formatCount,
};

/** @type {Metric} */
export const CONVERSATIONS = {
  figure: "conversations",
  name: "metric.conversations",
  getValue: ({ conversations }) => conversations,
  format: formatCount,
};

/** @type {Metric} */
export const UNANSWERED = {
  figure: "unanswered",
  name: "metric.unanswered",
  getValue: ({ unanswered }) => unanswered,
  format: formatCount,
  isLowerBetter: true,
};

/** @type {Metric} */
export const HELPED = {
  figure: "helped",
  name: "metric.helped",
  getValue: ({ helped }) => helped,
  format: formatCount,
};

/** @type {Metric} */
export const USUAL_WAIT = {
  figure: "wait",
  name: "metric.usual_wait",
  getValue: ({ usualWaitMs }) => toSeconds(usualWaitMs),
  format: formatDuration,
  isLowerBetter: true,
};

/** @type {Metric} */
export const WITHIN_TARGET = {
  figure: "target",
  name: "metric.within_target",
  getValue: ({ withinTarget, missedTarget }) =>
    withinTarget + missedTarget ? Math.floor((100 * withinTarget) / (withinTarget + missedTarget)) : null,
  format: (value) => (value / 100).toLocaleString(currentLocale(), { style: "percent" }),
};

/** @type {Metric} */
export const TOPICS = {
  figure: "topics",
  name: "metric.topics",
  getValue: ({ topicsClosed }) => topicsClosed,
  format: formatCount,
};

/** @type {Metric} */
export const TIME_TO_DONE = {
  figure: "time_to_done",
  name: "metric.time_to_done",
  getValue: ({ usualTimeToDoneMs }) => toSeconds(usualTimeToDoneMs),
  format: formatDuration,
  isLowerBetter: true,
};

/** @type {Metric[]} */
export const BOT_TOPICS = [
  { figure: "bot_solved", name: "metric.bot_solved", getValue: (row) => row.botSolved, format: formatCount },
  { figure: "bot_unconfirmed", name: "metric.bot_unconfirmed", getValue: (row) => row.botUnconfirmed, format: formatCount },
  { figure: "bot_handed_over", name: "metric.bot_handed_over", getValue: (row) => row.botHandedOver, format: formatCount },
];

/** @type {Metric} */
export const SATISFACTION = {
  figure: "ratings",
  name: "metric.happy",
  getValue: ({ good, bad }) => (good + bad < MIN_RATINGS ? null : good / (good + bad)),
  format: (value) => value.toLocaleString(currentLocale(), { style: "percent" }),
};

/**
 * @param {Metric} metric
 * @param {Summary} summary
 */
export function formatMetric(metric, summary) {
  const [value, { good, bad }] = [metric.getValue(summary), summary];
  if (value !== null) return metric.format(value);
  return metric === SATISFACTION && good + bad > 0
    ? t("metric.good_of", { good, count: good + bad })
    : "–";
}

/**
 * @param {Metric} metric
 * @param {Summary} summary
 */
export function hasConversations(metric, summary) {
  if (metric === SATISFACTION) return summary.good + summary.bad > 0;
  const value = metric.getValue(summary);
  return metric.format === formatCount ? Boolean(value) : value !== null;
}

/**
 * Say how many ratings a percentage is based on, or why there is none.
 * @param {Summary} summary
 * @param {Key} key the text for enough ratings
 */
export function describeRatings({ good, bad }, key = "now.ratings") {
  const count = good + bad;
  if (count >= MIN_RATINGS) return t(key, { good, count });
  return t(count > 0 ? "metric.too_few" : "metric.no_ratings");
}

/**
 * @param {Metric} metric
 * @param {Summary} current
 * @param {Summary} previous
 * @returns {{detail: string, trend?: number}} `trend` is 1 if the metric improved, -1 if it got worse
 */
export function describeChange(metric, current, previous) {
  if (metric === SATISFACTION) return { detail: describeRatings(current) };
  const [value, before] = [metric.getValue(current), metric.getValue(previous)];
  if (value === null || before === null) return { detail: "" };
  if (metric.format(value) === metric.format(before)) return { detail: t("change.none") };
  const size = Math.abs(value - before);
  if (metric === WITHIN_TARGET) {
    const trend = size >= before * MIN_CHANGE ? Math.sign(value - before) : 0;
    return { detail: t("change.before", { value: metric.format(before) }), trend };
  }
  const detail =
    metric.format === formatDuration
      ? t(value > before ? "change.slower" : "change.faster", { time: formatDuration(size) })
      : t(value > before ? "change.up" : "change.down", { count: size });
  const isRated = metric.isLowerBetter && size >= before * MIN_CHANGE;
  return { detail, trend: isRated ? Math.sign(before - value) : 0 };
}

/** @param {number | null} ms */
function toSeconds(ms) {
  return ms === null ? null : Math.round(ms / 1000);
}

/** @param {number} count */
export function formatCount(count) {
  return count.toLocaleString(currentLocale());
}

/**
 * @param {number} seconds
 * @returns {{size: number, key: Key}} the display unit for the duration
 */
export function durationUnit(seconds) {
  if (seconds < 2 * 60) return { size: 1, key: "metric.seconds" };
  if (seconds >= 4 * 86_400) return { size: 86_400, key: "ago.days" };
  return seconds < 2 * 3600 ? { size: 60, key: "ago.minutes" } : { size: 3600, key: "ago.hours" };
}

/** @param {number} seconds */
export function formatDuration(seconds) {
  const { size, key } = durationUnit(seconds);
  return t(key, { count: Math.round(seconds / size) });
}

/** @param {string} deadline one that has passed; the time since is rounded down, as at the desk */
export function formatLateness(deadline) {
  const minutes = Math.max(1, Math.floor((serverNow() - Date.parse(deadline)) / 60_000));
  const hours = Math.floor(minutes / 60);
  const days = Math.floor(hours / 24);
  const unit = days ? "ago.days" : hours ? "ago.hours" : "ago.minutes";
  return t("now.late", { time: t(unit, { count: days || hours || minutes }) });
}
