/**
 * The charts of the cluster status page: recent metrics, and the links between nodes.
 *
 * @typedef {import("../net/cluster.js").ClusterStatus} ClusterStatus
 * @typedef {import("../net/cluster.js").NodeReport} NodeReport
 * @typedef {import("../i18n.js").Key} Key
 */

import { lineChart, networkGraph } from "../ui/charts.js";
import { byId, make } from "../ui/dom.js";
import { t } from "../i18n.js";

const MAX_SAMPLES = 120; // values per chart

/** @type {{name: Key, values: number[], format: (value: number) => string}[]} */
const charts = [
  { name: "ops.messages", values: [], format: (value) => value.toFixed(1) },
  { name: "ops.message_takes", values: [], format: formatAsMs },
  { name: "ops.lag", values: [], format: formatAsMs },
];

/** @param {ClusterStatus} status */
export function recordSamples({ nodes: reports }) {
  const statuses = reports.flatMap((node) => (node.status === null ? [] : [node.status]));
  const newest = [
    statuses.reduce((sum, status) => sum + status.messagesPerSecond, 0),
    Math.max(0, ...statuses.map((status) => status.deliveryP95 ?? 0)),
    Math.max(0, ...statuses.map((status) => status.loopLag)),
  ];
  for (const [index, { values }] of charts.entries()) {
    values.push(newest[index]);
    if (values.length > MAX_SAMPLES) values.shift();
  }
}

/** @param {NodeReport[]} reports */
export function showCharts(reports) {
  byId("charts", HTMLElement).replaceChildren(...charts.map(makeChart));
  showTopology(reports);
}

/** @param {typeof charts[number]} chart */
function makeChart({ name, values, format }) {
  const newest = format(values[values.length - 1] ?? 0);
  const plot = make("div", "line", lineChart(values, MAX_SAMPLES));
  plot.setAttribute("aria-hidden", "true");
  return make("div", "chart", make("p", "", t(name), make("strong", "", newest)), plot);
}

/** @param {NodeReport[]} reports */
function showTopology(reports) {
  const forwarders = new Map();
  const lines = [];
  for (const { name, status } of reports) {
    for (const [forwarder, isUp] of Object.entries(status?.forwarders ?? {})) {
      forwarders.set(forwarder, forwarders.get(forwarder) || isUp);
      lines.push({ from: name, to: forwarder, isHealthy: isUp });
    }
  }
  for (const { name, status } of reports) {
    for (const [other, peerState] of Object.entries(status?.hears ?? {})) {
      const isHealthy = peerState === "alive";
      if (forwarders.size === 0 || !isHealthy) lines.push({ from: name, to: other, isHealthy });
    }
  }
  const outer = reports.map(({ name, status }) => ({ name, isHealthy: status !== null }));
  const inner = [...forwarders].map(([name, isHealthy]) => ({ name, isHealthy }));
  byId("map", HTMLElement).replaceChildren(networkGraph(outer, inner, lines));
}

/** @param {number} seconds */
export function formatAsMs(seconds) {
  return seconds === 0 ? "–" : `${Math.ceil(1000 * seconds)} ms`;
}
