/**
 * The "Now" view: today's metrics, and the queue by channel and by agent.
 *
 * @typedef {import("../client/protocol.js").AgentWorkload} Row `user` is "" for unassigned cases
 * @typedef {{agents: Row[], others: Row[], unassigned: Row}} Workload
 *
 * @typedef {object} QueueFigures
 * @property {number} waiting
 * @property {number} here
 * @property {number} overdue
 * @property {number} dueSoon
 * @property {import("./queue-table.js").Channel[]} channels
 * @property {Record<string, number>} overdueByAssignee
 */

import { serverDate, serverNow } from "../client/clock.js";
import { makeAvatar, updateAvatar } from "../ui/avatar.js";
import { byId, make, pathIcon, setText } from "../ui/dom.js";
import { KeyedList } from "../ui/keyed-list.js";
import { dateFormatter, t } from "../ui/i18n.js";
import { openOnClick } from "./listing.js";
import {
  describeRatings,
  formatCount,
  formatMetric,
  SATISFACTION,
  WITHIN_TARGET,
} from "./metrics.js";
import { lastDays } from "./periods.js";
import { listPath, makeCountCells, makeOverdueButton, showChannels, updateCounts } from "./queue-table.js";
import { RatingList } from "./ratings.js";
import { fetchData, fetchReport, ReportView } from "./requests.js";
import { fillTile } from "./tiles.js";
import { openHandover } from "../shell/handover.js";
import { staffName } from "../shell/staff-name.js";

const WORKLOAD_REFRESH_MS = 5000;
const REPORT_REFRESH_MS = 30_000;
const TEAM_ICON = "M9 5a3.5 3.5 0 1 0 .01 0M2.5 20c.5-6.5 12.5-6.5 13 0M16 5.3a3.5 3.5 0 0 1 0 6.4M18.5 15.5c2 1 2.8 2.5 3 4.5";
// An agent's states, as the REST API names them.
const [AVAILABLE, AWAY, OFFLINE] = /** @type {const} */ (["here", "away", "gone"]);
const STATE_TEXTS = /** @type {const} */ ({
  [AVAILABLE]: "away.off",
  [AWAY]: "away.on",
  [OFFLINE]: "now.offline",
});

const formatTime = dateFormatter({ timeStyle: "short" });
const [body, updatedLabel] = ["workload", "updated"].map((id) => byId(id, HTMLElement));
const waitingTile = Object.assign(make("a"), { href: listPath({ list: "waiting" }) });
const overdueTile = makeOverdueButton({});
const tiles = [WITHIN_TARGET, SATISFACTION].map(({ figure }) =>
  openOnClick(make("button"), () => ({ figure, filters: lastDays(1) })),
);
const table = new KeyedList(body, { getKey: ({ user }) => user, make: makeRow, update: updateRow });
const load = () => Promise.all([fetchData("/api/workload"), fetchData("/api/numbers/now")]);
const view = new ReportView(load, showWorkload, clearWorkload);

/** @type {Row[]} */
let rows = [];
/** @type {Map<string, number>} */
let overdueCounts = new Map();
let isReadOnly = false;

/** @param {import("../client/protocol.js").Account} account */
export function showNow({ auditor = false, role, leads = [] }) {
  isReadOnly = auditor;
  // The inbox can filter by one team only.
  if (role === "agent" && !auditor && leads.length === 1) {
    waitingTile.href = listPath({ list: "waiting", team: leads[0] });
  }
  byId("today", HTMLElement).append(waitingTile, overdueTile, ...tiles);
  byId("now", HTMLElement).hidden = updatedLabel.hidden = false;
  view.poll(WORKLOAD_REFRESH_MS);
  new ReportView((signal) => fetchReport(lastDays(1), signal), showToday, clearToday).poll(REPORT_REFRESH_MS);
  new RatingList(() => lastDays(7)).view.poll(REPORT_REFRESH_MS);
}

/** @param {import("./requests.js").Report} report */
function showToday({ total }) {
  const [target, satisfaction] = tiles;
  const count = total.withinTarget + total.missedTarget;
  fillTile(target, {
    name: "now.within_target",
    value: count ? t("metric.good_of", { good: total.withinTarget, count }) : "–",
    detail: count ? t("now.of_questions") : "",
  });
  fillTile(satisfaction, {
    name: "now.happy",
    value: formatMetric(SATISFACTION, total),
    detail: describeRatings(total),
  });
}

function clearToday() {
  for (const tile of tiles) tile.replaceChildren();
}

function clearWorkload() {
  rows = [];
  table.show(rows);
  showChannels([]);
  for (const element of [waitingTile, overdueTile, updatedLabel]) element.replaceChildren();
}

/** @param {[Workload, QueueFigures]} figures */
function showWorkload([{ agents, others, unassigned }, queue]) {
  overdueCounts = new Map(Object.entries(queue.overdueByAssignee));
  rows = [
    { ...unassigned, user: "", name: t("table.no_agent") },
    ...sortRows([...agents, ...others].map((row) => ({ ...row, name: staffName(row.name) }))),
  ];
  table.show(rows);
  showChannels(queue.channels);
  const here = queue.here ? t("now.here", { count: queue.here }) : "";
  const dueSoon = queue.dueSoon ? t("now.due_soon", { count: queue.dueSoon }) : "";
  waitingTile.title = t("now.about_waiting"); // it opens the desk, which has no explanation
  fillTile(waitingTile, {
    name: "now.waiting",
    value: formatCount(queue.waiting),
    detail: here,
  });
  fillTile(overdueTile, {
    name: "now.overdue",
    value: formatCount(queue.overdue),
    detail: dueSoon,
  });
  overdueTile.classList.toggle("overdue", Boolean(queue.overdue));
  setText(updatedLabel, t("now.updated", { time: formatTime(serverDate()) }));
  followLink();
}

/**
 * Sort by overdue cases, but keep the current order while the pointer is over the table.
 * @param {Row[]} colleagues
 */
function sortRows(colleagues) {
  const frozenOrder = body.matches(":hover") ? rows.map(({ user }) => user) : [];
  const states = Object.keys(STATE_TEXTS);
  return colleagues.sort(
    (a, b) =>
      frozenOrder.indexOf(a.user) - frozenOrder.indexOf(b.user) ||
      (overdueCounts.get(b.user) ?? 0) - (overdueCounts.get(a.user) ?? 0) ||
      getWaitMs(b) - getWaitMs(a) ||
      states.indexOf(a.state) - states.indexOf(b.state),
  );
}

/** @param {Row} row */
function getWaitMs({ waitingSince }) {
  return waitingSince ? Math.max(0, serverNow() - Date.parse(waitingSince)) : 0;
}

/**
 * @param {Row} workload
 * @returns {HTMLElement}
 */
function makeRow({ user, name, picture }) {
  const avatar = makeAvatar();
  if (user) updateAvatar(avatar, { account: user, displayName: name, picture });
  const link = make("a", "", user ? avatar : pathIcon(TEAM_ICON), make("bdi"));
  link.href = listPath({ assignee: user });
  const header = Object.assign(make("th", "", link), { scope: "row", id: `assignee-${user}` });
  const button = make("button", "quiet");
  button.setAttribute("aria-describedby", header.id);
  button.addEventListener("click", () => handOver(user));
  const cells = [make("td", "state"), ...makeCountCells()];
  const row = make("tr", "", header, ...cells, make("td", "", button));
  row.addEventListener("click", ({ target }) => {
    if (target instanceof HTMLTableCellElement) link.click();
  });
  return row;
}

/**
 * @param {HTMLElement} row
 * @param {Row} workload
 */
function updateRow(row, workload) {
  const { user, name, state, open, waiting, snoozed } = workload;
  const overdue = overdueCounts.get(user) ?? 0;
  const [button] = [...row.querySelectorAll("button")].slice(-1);
  setText(row.querySelectorAll("td")[0], user && t(STATE_TEXTS[state]));
  updateCounts(row, { open, waiting, overdue }, { assignee: user });
  setText(row.querySelectorAll("bdi")[0], name);
  setText(button, t(user ? "handover.open" : "distribute.open"));
  button.hidden = isReadOnly || !(user ? open || snoozed : waiting);
}

/** The desk links here from a colleague's list. */
function followLink() {
  const user = new URLSearchParams(location.hash.slice(1)).get("hand-over");
  if (!user || isReadOnly) return;
  history.replaceState(history.state, "", location.pathname);
  handOver(user);
}

/** @param {string} user "" for the unassigned customers */
async function handOver(user) {
  const resultLabel = byId("shared", HTMLElement);
  const name = rows.find((row) => row.user === user)?.name ?? user;
  const result = await openHandover({ assignee: user || null, name });
  setText(resultLabel, result ?? "");
  if (result) resultLabel.focus(); // the button may disappear
  view.refresh();
}
