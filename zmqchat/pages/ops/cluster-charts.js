/**
 * The charts of the cluster status page: recent metrics, and the links between nodes.
 *
 * @typedef {import("../net/cluster.js").ClusterStatus} ClusterStatus
 * @typedef {import("../net/cluster.js").NodeReport} NodeReport
 * @typedef {import("../ui/i18n.js").Key} Key
 */

import { drawLineChart, drawNetworkGraph } from "./charts.js";
import { byId, make } from "../ui/dom.js";
import { currentLocale, t } from "../ui/i18n.js";

const MAX_SAMPLES = 120; // values per chart

/** @type {{name: Key, values: number[], format: (value: number) => string}[]} */
const charts = [
  { name: "ops.messages", values: [], format: formatRate },
  { name: "ops.latency", values: [], format: formatAsMs },
  { name: "ops.lag", values: [], format: formatAsMs },
];

/** @param {ClusterStatus} status */
export function recordSamples({ nodes: reports }) {
  const statuses = reports.flatMap((node) => (node.status === null ? [] : [node.status]));
  const latest = [
    statuses.reduce((sum, status) => sum + status.messagesPerSecond, 0),
    Math.max(0, ...statuses.map((status) => status.deliveryP95 ?? 0)),
    Math.max(0, ...statuses.map((status) => status.loopLag)),
  ];
  for (const [index, { values }] of charts.entries()) {
    values.push(latest[index]);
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
  const latest = format(values[values.length - 1] ?? 0);
  const plot = make("div", "line", drawLineChart(values, MAX_SAMPLES));
  plot.setAttribute("aria-hidden", "true");
  return make("div", "chart", make("p", "", t(name), make("strong", "", latest)), plot);
}

/**
 * Draw the nodes and their links. Forwarders are the proxies that relay traffic between nodes.
 * @param {NodeReport[]} reports
 */
function showTopology(reports) {
  const forwarders = new Map();
  /** @type {import("./charts.js").Edge[]} */
  const edges = [];
  for (const { name, status } of reports) {
    for (const [forwarder, isUp] of Object.entries(status?.forwarders ?? {})) {
      forwarders.set(forwarder, forwarders.get(forwarder) || isUp);
      edges.push({ from: name, to: forwarder, isHealthy: isUp });
    }
  }
  // A line between two nodes can cover their links to a forwarder, so it is left out if those
  // links already explain the missing heartbeats.
  const isCutOff = (/** @type {string} */ name) =>
    forwarders.size > 0 && !edges.some(({ from, isHealthy }) => from === name && isHealthy);
  for (const { name, status } of reports) {
    if (!status) for (const to of forwarders.keys()) edges.push({ from: name, to, isHealthy: false });
    const peerStates = status?.hears ?? {}; // `hears` maps each peer to its health
    for (const [peer, peerState] of Object.entries(peerStates)) {
      const isHealthy = peerState === "alive";
      if (isCutOff(name) || isCutOff(peer)) continue;
      if (forwarders.size === 0 || !isHealthy) edges.push({ from: name, to: peer, isHealthy });
    }
  }
  const nodeVertices = reports.map(({ name, status }) => {
    return { name, isHealthy: status !== null && !status.database };
  });
  const forwarderVertices = [...forwarders].map(([name, isHealthy]) => ({ name, isHealthy }));
  byId("map", HTMLElement).replaceChildren(
    drawNetworkGraph(nodeVertices, forwarderVertices, edges),
  );
}

/** @param {number} value */
function formatRate(value) {
  return value.toLocaleString(currentLocale(), { minimumFractionDigits: 1, maximumFractionDigits: 1 });
}

/** @param {number} seconds */
export function formatAsMs(seconds) {
  return seconds === 0 ? "–" : `${Math.ceil(1000 * seconds)} ms`;
}
