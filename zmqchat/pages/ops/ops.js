/**
 * The cluster status page for admins: problems, nodes with their links, and open sessions. Admins
 * can close sessions and drain nodes.
 *
 * @typedef {import("../net/cluster.js").ClusterStatus} ClusterStatus
 * @typedef {import("../net/cluster.js").NodeReport} NodeReport
 * @typedef {import("../net/cluster.js").OpenSession} OpenSession
 * @typedef {import("../net/cluster.js").ClusterProblem} ClusterProblem
 * @typedef {import("../net/cluster.js").ProblemKind} ProblemKind
 * @typedef {import("../ui/i18n.js").Key} Key
 */

import { requireSignIn, staySignedIn } from "../shell/agent.js";
import { relativeTime } from "../shell/relative-time.js";
import { ClusterApi } from "../net/cluster.js";
import { Credentials } from "../client/credentials.js";
import { describeError } from "../net/failures.js";
import { byId, make, setText } from "../ui/dom.js";
import { formatAsMs, recordSamples, showCharts } from "./cluster-charts.js";
import { KeyedList } from "../ui/keyed-list.js";
import { confirmDialog } from "../ui/dialog.js";
import { makeMatcher } from "../ui/search-text.js";
import { activateAppHeader } from "../shell/app-header.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { acceptInput } from "../ui/readiness.js";
import { whenLoaded } from "../shell/forms/loading.js";

const POLL_MS = 1000;
const FULL_POLL_EVERY = 5; // sessions and queue statistics are loaded on every fifth poll
const MAX_SESSIONS = 100; // maximum rows in the session table
const MIB = 2 ** 20;

/** @type {Readonly<Record<ProblemKind, Key>>} */
const PROBLEM_KEYS = Object.freeze({
  database: "ops.database",
  silent: "ops.silent", // a node does not respond
  refused: "ops.refused",
  forwarder: "ops.forwarder",
  unheard: "ops.unheard", // heartbeats from a peer are missing
  twice: "ops.twice", // two instances ran under one node name
  stranger: "ops.stranger", // frames arrive from a node with another database
  certificate: "ops.certificate",
  clock: "ops.clock",
  receiver: "ops.service",
  other_secret: "ops.other_secret",
  secret: "ops.secret",
  setting: "ops.setting",
  busy: "ops.busy",
  commits: "ops.slow_commits",
  deliveries: "ops.slow_messages",
  version: "ops.other_version",
  config: "ops.other_config",
  restore: "restore.held",
});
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

const errorLabel = byId("problem", HTMLElement);
const resultLabel = byId("done", HTMLElement);
const otherNodesNotice = byId("elsewhere", HTMLElement);
const filter = byId("find", HTMLInputElement);
const problemList = new KeyedList(byId("troubles", HTMLElement), {
  getKey: (/** @type {ClusterProblem} */ { kind, subject }) => `${kind} ${subject}`,
  make: () => make("li", "", make("span"), make("small")),
  update: updateProblem,
});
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

const account = await requireSignIn();
acceptInput();
activateAppHeader(account);
const credentials = new Credentials(true);
credentials.useCookie(account.xsrf);
const cluster = new ClusterApi(credentials);
if (account.role === "admin") await start();
else renderLocalized(() => setText(errorLabel, t("ops.admins_only")));

async function start() {
  staySignedIn(account, credentials);
  renderLocalized(render);
  filter.addEventListener("input", showSessions);
  status = await whenLoaded(() => cluster.status());
  for (let polls = 0; ; polls += 1) {
    if (!document.hidden) await refresh(polls % FULL_POLL_EVERY === 0);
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
    recordSamples(status);
    render();
    if (isFullPoll || !queueStats) {
      [openSessions, queueStats] = await Promise.all([cluster.sessions(), cluster.queueStats()]);
      render();
    }
    setText(errorLabel, "");
    otherNodesNotice.hidden = true;
  } catch (error) {
    setText(errorLabel, describeError(error));
    showOtherNodes();
  }
}

/** Link to this page on the other nodes, since this node may be down. */
function showOtherNodes() {
  const reachable = (status?.nodes ?? []).filter((node) => node.status !== null);
  const others = reachable.filter(({ url }) => new URL(url).origin !== location.origin);
  const links = others.map(({ name, url }) => {
    const link = make("a", "", name);
    link.href = new URL(location.pathname, url).href;
    return link;
  });
  otherNodesNotice.replaceChildren(t("ops.other_nodes"), ...links);
  otherNodesNotice.hidden = links.length === 0 || reachable.length === 1;
}

function render() {
  if (status === null) return;
  byId("ops", HTMLElement).hidden = false;
  const { nodes: reports, troubles: problems } = status;
  const statuses = reports.flatMap((node) => (node.status === null ? [] : [node.status]));
  problemList.show(problems.filter(({ cause }) => !cause));
  byId("well", HTMLElement).hidden = problems.length > 0; // the "no problems" message
  const customers = statuses.reduce((total, status) => total + status.customers, 0);
  byId("totals", HTMLElement).replaceChildren(
    makeCard("ops.nodes", `${statuses.length}/${reports.length}`),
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
  const minutes = Math.round(queueStats.longestMs / 60_000);
  const inHours = t("ago.hours", { count: Math.round(minutes / 60) });
  const time = minutes < 120 ? t("ago.minutes", { count: minutes }) : inHours;
  return t("stats.longest", { time });
}

function showTableHeaders() {
  /** @type {Key[]} */
  const nodeColumns = [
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
  const sessionColumns = ["ops.user", "ops.role", "ops.node", "ops.since", "ops.bytes"];
  for (const [id, keys] of /** @type {[string, Key[]][]} */ ([
    ["node-headers", nodeColumns],
    ["session-headers", sessionColumns],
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
  const header = make("th", "", make("bdi", "", name));
  header.scope = "row";
  const button = make("button", "light");
  button.type = "button";
  button.addEventListener("click", onClick);
  const dataCells = Array.from({ length: cellCount }, () => make("td"));
  return make("tr", "", header, ...dataCells, make("td", "", button));
}

/**
 * @param {HTMLElement} row
 * @param {string[]} texts
 * @param {string} buttonText the button's text
 * @param {string} label the button's accessible name, including the node or user name
 */
function fillRow(row, texts, buttonText, label) {
  const cells = row.querySelectorAll("td");
  for (const [index, text] of texts.entries()) setText(cells[index], text);
  const button = /** @type {HTMLButtonElement} */ (row.querySelector("button"));
  setText(button, buttonText);
  button.setAttribute("aria-label", label);
}

/**
 * @param {HTMLElement} row
 * @param {NodeReport} report
 */
function updateNode(row, { name, since, status }) {
  const started = relativeTime(new Date(since));
  const texts =
    status === null
      ? [t("ops.is_silent"), "", started, "", "", "", "", "", ""]
      : [
          t(STATE_KEYS[status.state] ?? "ops.draining"),
          status.version,
          started,
          String(status.customers),
          countAgents(name),
          status.memoryBytes === null ? "–" : `${Math.round(status.memoryBytes / MIB)} MiB`,
          `${Math.round(100 * status.cpu)} %`,
          formatAsMs(status.loopLag),
          status.commitP95 === null ? "–" : formatAsMs(status.commitP95),
        ];
  row.classList.toggle("silent", status === null);
  /** @type {HTMLElement} */ (row.querySelector("button")).hidden = status === null;
  fillRow(row, texts, t("ops.drain"), `${t("ops.drain")}: ${name}`);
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
  if (!queueStats) return;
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
  const texts = [t(ROLE_KEYS[role]), node, relativeTime(new Date(since)), String(waitingBytes)];
  fillRow(row, texts, t("ops.kick"), `${t("ops.kick")}: ${user}`);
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

/**
 * @param {HTMLElement} row
 * @param {ClusterProblem} problem
 */
function updateProblem(row, problem) {
  const [first, ...others] = (status?.troubles ?? []).filter(({ cause }) => cause === problem.text);
  const [title, effects] = /** @type {HTMLElement[]} */ ([...row.children]);
  setText(title, describeProblem(problem));
  setText(effects, first ? describeProblem(first) + (others.length ? ` (+${others.length})` : "") : "");
}

/** @param {ClusterProblem} problem */
function describeProblem(problem) {
  // The kind "silent" covers both unresponsive and stopped nodes. Stopped nodes are not listed.
  const isRegistered = status?.nodes.some(({ name }) => name === problem.subject);
  const isStopped = problem.kind === "silent" && !isRegistered;
  const { subject, detail, text } = problem;
  return t(isStopped ? "ops.stopped" : PROBLEM_KEYS[problem.kind], { subject, detail, text });
}
