/**
 * The charts of the cluster status page: recent metrics, and the links between nodes.
 *
 * @typedef {import("../net/cluster.js").ClusterStatus} ClusterStatus
 * @typedef {import("../net/cluster.js").NodeReport} NodeReport
 * @typedef {import("../i18n.js").Key} Key
 */

import { lineChart, network } from "../ui/charts.js";
import { byId, make } from "../ui/dom.js";
import { say } from "../i18n.js";

const REMEMBERED = 120; // values per chart

/** @type {{name: Key, values: number[], words: (value: number) => string}[]} */
const charts = [
  { name: "ops.messages", values: [], words: (value) => value.toFixed(1) },
  { name: "ops.message_takes", values: [], words: milliseconds },
  { name: "ops.lag", values: [], words: milliseconds },
];

/** @param {ClusterStatus} status */
export function recordSamples({ nodes: reports }) {
  const told = reports.flatMap((one) => (one.status === null ? [] : [one.status]));
  const newest = [
    told.reduce((sum, one) => sum + one.messagesPerSecond, 0),
    Math.max(0, ...told.map((one) => one.deliveryP95 ?? 0)),
    Math.max(0, ...told.map((one) => one.loopLag)),
  ];
  for (const [index, { values }] of charts.entries()) {
    values.push(newest[index]);
    if (values.length > REMEMBERED) values.shift();
  }
}

/** @param {NodeReport[]} reports */
export function showCharts(reports) {
  byId("charts", HTMLElement).replaceChildren(...charts.map(chart));
  showMap(reports);
}

/** @param {typeof charts[number]} chart */
function chart({ name, values, words }) {
  const newest = words(values[values.length - 1] ?? 0);
  const drawing = make("div", "line", lineChart(values, REMEMBERED));
  drawing.setAttribute("aria-hidden", "true");
  return make("div", "chart", make("p", "", say(name), make("strong", "", newest)), drawing);
}

/** @param {NodeReport[]} reports */
function showMap(reports) {
  const forwarders = new Map();
  const lines = [];
  for (const { name, status: one } of reports) {
    for (const [forwarder, isUp] of Object.entries(one?.forwarders ?? {})) {
      forwarders.set(forwarder, forwarders.get(forwarder) || isUp);
      lines.push({ from: name, to: forwarder, isGood: isUp });
    }
  }
  for (const { name, status: one } of reports) {
    for (const [other, how] of Object.entries(one?.hears ?? {})) {
      const isGood = how === "alive";
      if (forwarders.size === 0 || !isGood) lines.push({ from: name, to: other, isGood });
    }
  }
  const outer = reports.map(({ name, status: one }) => ({ name, isGood: one !== null }));
  const inner = [...forwarders].map(([name, isGood]) => ({ name, isGood }));
  byId("map", HTMLElement).replaceChildren(network(outer, inner, lines));
}

/** @param {number} seconds */
export function milliseconds(seconds) {
  return seconds === 0 ? "–" : `${Math.ceil(1000 * seconds)} ms`;
}
