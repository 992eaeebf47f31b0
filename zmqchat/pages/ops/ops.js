/**
 * The cluster status page for admins: problems, nodes with their links, and open sessions. Admins
 * can close sessions and drain nodes.
 *
 * @typedef {import("../net/cluster.js").ClusterStatus} ClusterStatus
 * @typedef {import("../net/cluster.js").NodeReport} NodeReport
 * @typedef {import("../net/cluster.js").OpenSession} OpenSession
 * @typedef {import("../ui/i18n.js").Key} Key
 */

import { requireSignIn, staySignedIn } from "../shell/agent.js";
import { formatFullTime, relativeTime } from "../shell/relative-time.js";
import { serverDate, serverNow } from "../client/clock.js";
import { RateLimited, Unreachable } from "../client/rest.js";
import { showOutage, showProblems } from "./problems.js";
import { ClusterApi } from "../net/cluster.js";
import { Credentials } from "../client/credentials.js";
import { describeError } from "../net/failures.js";
import { byId, make, metaContent, setText } from "../ui/dom.js";
import { formatAsMs, recordSamples, showCharts } from "./cluster-charts.js";
import { KeyedList } from "../ui/keyed-list.js";
import { confirmDialog } from "../ui/dialog.js";
import { makeMatcher } from "../ui/search-text.js";
import { activateAppHeader } from "../shell/app-header.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { acceptInput } from "../ui/readiness.js";

const POLL_MS = 1000;
const STALE_MS = 6000; // without a response; a hung peer delays each one by 1.5 s
const FULL_POLL_EVERY = 5; // sessions and queue statistics are loaded on every fifth poll
const MAX_SESSIONS = 100; // maximum rows in the session table
const MINUTE_MS = 60_000;
const MIB = 2 ** 20;

/** @type {Readonly<Record<string, Key>>} */
const STATE_KEYS = Object.freeze({
  joining: "ops.joining",
  up: "ops.up",
  draining: "ops.draining",
});
/** @type {Readonly<Record<string, Key>>} */
const ROLE_KEYS = Object.freeze({
  customer: "ops.customer",
  agent: "team.agent",
  admin: "team.admin",
  bot: "team.bot",
});
/** @type {Key[]} */
const NODE_COLUMNS = [
  "ops.node",
  "ops.state",
  "ops.version",
  "ops.since",
  "ops.customers",
  "ops.agents",
  "ops.memory",
  "ops.cpu",
  "ops.lag",
  "ops.commit",
];
/** @type {Key[]} */
const SESSION_COLUMNS = ["ops.user", "ops.role", "ops.node", "ops.since", "ops.bytes"];

const nodeUrls = metaContent("zmqchat-nodes").split(" ").filter(Boolean);
const errorLabel = byId("problem", HTMLElement);
const resultLabel = byId("done", HTMLElement);
const filter = byId("find", HTMLInputElement);
const nodeTable = new KeyedList(byId("nodes", HTMLElement), {
  getKey: (/** @type {NodeReport} */ { name }) => name,
  make: ({ name }) => makeRow(name, 9, () => drain(name)),
  update: updateNode,
});
const sessionTable = new KeyedList(byId("sessions", HTMLElement), {
  getKey: (/** @type {OpenSession & {key: string}} */ { key }) => key,
  make: ({ user }) => makeRow(user, 4, () => kick(user)),
  update: updateSession,
});
/** @type {ClusterStatus | null} */
let status = null;
/** @type {OpenSession[]} */
let openSessions = [];
/** @type {import("../net/cluster.js").QueueStats | null} null until it and the sessions are loaded */
let queueStats = null;

/** @type {Date | null} */
let loadedAt = null;
let isStale = false;
/** @type {NodeReport | null | undefined} the node that the result line is about */
let drained = null;
/** @type {Parameters<typeof showOutage>[0]} */
let outage = null;
let staleTimer = setTimeout(explainOutage, STALE_MS); // without a database, the sign-in check waits

const account = await requireSignIn();
acceptInput();
const credentials = new Credentials(true);
credentials.useCookie(account.xsrf);
activateAppHeader(account, undefined, { credentials, urls: nodeUrls });
const cluster = new ClusterApi(credentials, nodeUrls);
if (account.role === "admin") await start();
else {
  clearTimeout(staleTimer);
  showOutage(null);
  renderLocalized(() => setText(errorLabel, t("ops.admins_only")));
}

async function start() {
  staySignedIn(account, credentials);
  renderLocalized(render);
  filter.addEventListener("input", showSessions);
  for (let polls = 0; ; polls += 1) {
    if (!document.hidden || status === null) await refresh(polls % FULL_POLL_EVERY === 0);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** @param {() => void} action called now, and after each language change */
function renderLocalized(action) {
  watchLanguage(action);
  action();
}

/** @param {boolean} isFullPoll */
async function refresh(isFullPoll) {
  try {
    status = await cluster.status();
  } catch (error) {
    const isOutage = error instanceof Unreachable && !(error instanceof RateLimited);
    setText(errorLabel, isOutage ? "" : describeError(error));
    clearTimeout(staleTimer);
    outage = isOutage ? outage : null;
    markStale();
    if (isOutage) await explainOutage();
    return;
  }
  [loadedAt, isStale, outage] = [serverDate(), false, null];
  clearTimeout(staleTimer);
  staleTimer = setTimeout(markStale, STALE_MS);
  recordSamples(status);
  render();
  if (isFullPoll || !queueStats) await refreshSessions();
  else setText(errorLabel, "");
}

async function refreshSessions() {
  try {
    [openSessions, queueStats] = await Promise.all([cluster.sessions(), cluster.queueStats()]);
    setText(errorLabel, "");
  } catch (error) {
    [openSessions, queueStats] = [[], null];
    const isExplained = error instanceof Unreachable && status?.troubles.length;
    setText(errorLabel, isExplained ? "" : describeError(error));
  }
  render();
}

function markStale() {
  isStale = true;
  render();
}

/** A node that has lost its database cannot check the sign-in, but still responds to /livez. */
async function explainOutage() {
  const before = loadedAt;
  const probe = new AbortController();
  setTimeout(() => probe.abort(), STALE_MS);
  const urls = new Set([location.origin, ...nodeUrls].map((url) => new URL("/livez", url).href));
  const responses = await Promise.all(
    [...urls].map((url) => fetch(url, { signal: probe.signal }).catch(() => null)),
  );
  if (loadedAt !== before) return;
  outage = responses.some((response) => response?.ok) ? "noDatabase" : "noNode";
  render();
}

function render() {
  showOutage(outage);
  if (status === null || loadedAt === null) return;
  byId("ops", HTMLElement).hidden = false;
  byId("ops", HTMLElement).classList.toggle("stale", isStale);
  setText(byId("stale", HTMLElement), isStale ? t("ops.stale", { time: formatFullTime(loadedAt) }) : "");
  const { nodes: reports, troubles: problems } = status;
  const statuses = reports.flatMap((node) => (node.status === null ? [] : [node.status]));
  // Links prefer the page's own node, where the admin is signed in.
  const isOwnUp = reports.some(({ url, status }) => status && new URL(url).origin === location.origin);
  showProblems(status, isOwnUp ? location.origin : cluster.origin);
  byId("well", HTMLElement).hidden = isStale || problems.length > 0; // the "no problems" message
  const customers = statuses.reduce((total, status) => total + status.customers, 0);
  byId("totals", HTMLElement).replaceChildren(
    makeCard("ops.nodes", `${isStale ? "?" : statuses.length}/${reports.length}`),
    makeCard("ops.customers", String(customers)),
    makeCard("ops.agents", countAgents()),
    makeCard("stats.waiting", String(queueStats?.waiting ?? "–"), formatLongestWait()),
  );
  showCharts(reports);
  showTableHeaders();
  nodeTable.show(reports);
  showSessions();
}

/**
 * @param {Key} name
 * @param {string} value
 * @param {string} [detail]
 */
function makeCard(name, value, detail = "") {
  const values = [make("dd", "value", value), make("dd", "", detail)];
  return make("div", "", make("dt", "", t(name)), ...values);
}

function formatLongestWait() {
  if (!queueStats || queueStats.longestMs === null) return "";
  const minutes = Math.floor(queueStats.longestMs / MINUTE_MS);
  const inHours = t("ago.hours", { count: Math.round(minutes / 60) });
  const time = minutes < 120 ? formatMinutes(minutes) : inHours;
  return t("stats.longest", { time });
}

/** @param {number} count */
function formatMinutes(count) {
  return count ? t("ago.minutes", { count }) : `< ${t("ago.minutes", { count: 1 })}`;
}

/** @param {string} time ISO 8601 */
function formatAge(time) {
  const date = new Date(time);
  return serverNow() - date.getTime() < MINUTE_MS ? formatMinutes(0) : relativeTime(date);
}

function showTableHeaders() {
  for (const [id, keys] of /** @type {[string, Key[]][]} */ ([
    ["node-headers", NODE_COLUMNS],
    ["session-headers", SESSION_COLUMNS],
  ])) {
    const headers = keys.map((key) => {
      const header = make("th", "", t(key));
      header.scope = "col";
      return header;
    });
    byId(id, HTMLElement).replaceChildren(...headers, make("td"));
  }
}

/**
 * @param {string} name
 * @param {number} cellCount the number of cells between the name and the button
 * @param {() => void} onClick
 */
function makeRow(name, cellCount, onClick) {
  const header = make("th", "", make("a", "", make("bdi", "", name)));
  header.scope = "row";
  const button = make("button", "light");
  button.type = "button";
  button.addEventListener("click", onClick);
  const dataCells = Array.from({ length: cellCount }, () => make("td"));
  return make("tr", "", header, ...dataCells, make("td", "", button));
}

/**
 * @param {HTMLElement} row
 * @param {Key[]} columns
 * @param {string[]} texts of the columns after the first
 * @param {string} buttonText the button's text
 * @param {string} label the button's accessible name, including the node or user name
 */
function fillRow(row, columns, texts, buttonText, label) {
  const cells = row.querySelectorAll("td");
  for (const [index, text] of texts.entries()) {
    setText(cells[index], text);
    cells[index].dataset.label = t(columns[index + 1]); // phones show no header row
  }
  const button = /** @type {HTMLButtonElement} */ (row.querySelector("button"));
  setText(button, buttonText);
  button.hidden = isStale;
  button.setAttribute("aria-label", label);
}

/**
 * @param {HTMLElement} row
 * @param {NodeReport} report
 */
function updateNode(row, { name, url, since, silentSince, status }) {
  const started = since ? formatAge(since) : "–";
  const fellSilent = silentSince ? formatFullTime(new Date(silentSince)) : estimateSilence(name, since);
  const state = status?.database ? "ops.database_problem" : STATE_KEYS[status?.state ?? ""];
  const texts =
    status === null
      ? [t("ops.is_silent"), "", fellSilent, "", "", "", "", "", ""]
      : [
          isStale ? "?" : t(state ?? "ops.draining"),
          status.version,
          started,
          String(status.customers),
          countAgents(name),
          status.memoryBytes === null ? "–" : `${Math.round(status.memoryBytes / MIB)}\u00a0MiB`,
          `${Math.round(100 * status.cpu)}\u00a0%`,
          formatAsMs(status.loopLag),
          status.commitP95 === null ? "–" : formatAsMs(status.commitP95),
        ];
  row.classList.toggle("failing", status === null || Boolean(status.database));
  fillRow(row, NODE_COLUMNS, texts, t("ops.drain"), `${t("ops.drain")}: ${name}`);
  if (status === null) /** @type {HTMLElement} */ (row.querySelector("button")).hidden = true;
  // A reload fails while the page's own node is down, so the name leads to another node's page.
  const link = /** @type {HTMLElement} */ (row.querySelector("a"));
  if (status && !isStale && new URL(url).origin !== location.origin) link.setAttribute("href", new URL("/ops", url).href);
  else link.removeAttribute("href");
  if (drained?.name === name && drained.since !== since && status) {
    drained = null;
    setText(resultLabel, ""); // the node has started again
  }
}

/**
 * A node that no other node has ever heard fell silent before the first of them started.
 * @param {string} name
 * @param {string} since its start; only nodes that started later count
 */
function estimateSilence(name, since) {
  const starts = (status?.nodes ?? [])
    .filter((node) => node.since > since && node.status?.hears[name] === "unheard")
    .map(({ since }) => Date.parse(since));
  return starts.length ? t("ops.before", { time: formatFullTime(new Date(Math.min(...starts))) }) : "–";
}

/**
 * Count people, not sessions: each open page has one. The list of sessions puts agents first.
 * @param {string} [node] by default, all nodes
 */
function countAgents(node) {
  if (!queueStats) return "–";
  const sessions = openSessions.filter((one) => one.role !== "customer" && one.node === (node ?? one.node));
  return String(new Set(sessions.map(({ user }) => user)).size);
}

function showSessions() {
  const matches = makeMatcher(filter.value);
  const matching = openSessions.filter(({ user }) => matches(user));
  /** @type {Map<string, number>} */
  const counts = new Map();
  const rows = matching.slice(0, MAX_SESSIONS).map((session) => {
    const identity = `${session.node} ${session.since} ${session.user}`;
    counts.set(identity, (counts.get(identity) ?? 0) + 1);
    return { ...session, key: `${identity} ${counts.get(identity)}` };
  });
  sessionTable.show(rows);
}

/**
 * @param {HTMLElement} row
 * @param {OpenSession} session
 */
function updateSession(row, { user, role, node, since, waitingBytes }) {
  const texts = [t(ROLE_KEYS[role]), node, formatAge(since), String(waitingBytes)];
  fillRow(row, SESSION_COLUMNS, texts, t("ops.kick"), `${t("ops.kick")}: ${user}`);
}

/** @param {string} user */
async function kick(user) {
  await confirmAndRun(t("ops.kick_question", { user }), t("ops.kick"), async () => {
    const { sessions: count } = await cluster.kick(user);
    return t("ops.kicked", { user, count });
  });
}

/** @param {string} node */
async function drain(node) {
  await confirmAndRun(t("ops.drain_question", { node }), t("ops.drain"), async () => {
    drained = status?.nodes.find(({ name }) => name === node);
    return t("ops.drained", { node: await cluster.drain(node) });
  });
}

/**
 * @param {string} question
 * @param {string} confirmLabel
 * @param {() => Promise<string>} action returns the success message
 */
async function confirmAndRun(question, confirmLabel, action) {
  if (!(await confirmDialog(question, { yes: confirmLabel, no: t("message.cancel") }))) return;
  try {
    setText(resultLabel, await action());
    await refresh(true);
  } catch (error) {
    setText(resultLabel, describeError(error));
  }
}
