/**
 * The problems on the cluster page, each with its impact on customers and what to do.
 *
 * @typedef {import("../net/cluster.js").ClusterStatus} ClusterStatus
 * @typedef {import("../net/cluster.js").ClusterProblem} ClusterProblem
 * @typedef {import("../ui/i18n.js").Key} Key
 */

import { byId, make, metaContent, setText } from "../ui/dom.js";
import { KeyedList } from "../ui/keyed-list.js";
import { t } from "../ui/i18n.js";

const MAX_EFFECTS = 3; // shown below a problem

/** @type {Readonly<Record<string, Key>>} by the server's kind of problem */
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
/** @type {Readonly<Record<"noNode" | "noDatabase", Key>>} */
const OUTAGE_KEYS = Object.freeze({ noNode: "ops.no_node", noDatabase: "ops.no_status" });

/**
 * @typedef {object} ProblemRow
 * @property {string} key
 * @property {string} title
 * @property {string} [effects]
 * @property {string} [impact] missing, like the advice, if an older node has responded
 * @property {string} [advice]
 * @property {string} [url]
 */

const problemList = makeList("troubles");
const outageList = makeList("outage");

/**
 * @param {ClusterStatus} status
 * @param {string} origin of the node to which links lead
 */
export function showProblems({ troubles: problems, nodes }, origin) {
  /** @param {ClusterProblem} problem */
  const describe = ({ kind, subject, detail, text }) => {
    // The kind "silent" covers both unresponsive and stopped nodes. Stopped nodes are not listed.
    const isStopped = kind === "silent" && !nodes.some(({ name }) => name === subject);
    const key = isStopped ? "ops.stopped" : PROBLEM_KEYS[kind];
    return key ? t(key, { subject, detail, text }) : text;
  };
  const rows = problems
    .filter(({ cause }) => !cause)
    .map((problem, index) => {
      const { kind, subject, impact, advice, link } = problem;
      const caused = problems.filter(({ cause }) => cause === problem.text).map(describe);
      const effects = caused.slice(0, MAX_EFFECTS).join("; ") + (caused[MAX_EFFECTS] ? "; …" : "");
      const url = link ? origin + link : "";
      return {
        key: `${index} ${kind} ${subject}`,
        title: describe(problem),
        effects,
        impact,
        advice,
        url,
      };
    });
  problemList.show(rows);
}

/** @param {keyof typeof OUTAGE_KEYS | null} outage why there is no status; the page has its entry */
export function showOutage(outage) {
  const entries = JSON.parse(metaContent("zmqchat-outages"));
  outageList.show(
    outage ? [{ key: outage, title: t(OUTAGE_KEYS[outage]), ...entries[outage] }] : [],
  );
}

/** @param {string} id */
function makeList(id) {
  const makeLine = () => make("p", "", make("b"), " ", Object.assign(make("bdi"), { lang: "en" }));
  return new KeyedList(byId(id, HTMLElement), {
    getKey: (/** @type {ProblemRow} */ { key }) => key,
    make: () => make("li", "", make("span"), make("small"), makeLine(), makeLine(), make("a")),
    update: updateRow,
  });
}

/**
 * @param {HTMLElement} row
 * @param {ProblemRow} problem
 */
function updateRow(row, { title, effects = "", impact = "", advice = "", url = "" }) {
  const [heading, effectsLine, impactLine, adviceLine, link] = /** @type {HTMLElement[]} */ ([
    ...row.children,
  ]);
  setText(heading, title);
  setText(effectsLine, effects);
  fillLine(impactLine, t("ops.impact"), impact);
  fillLine(adviceLine, t("ops.advice"), advice);
  setText(link, t("ops.fix"));
  link.setAttribute("href", url);
  link.hidden = !url;
}

/**
 * @param {HTMLElement} line
 * @param {string} label
 * @param {string} text in which backticks enclose a command
 */
function fillLine(line, label, text) {
  const [name, value] = /** @type {HTMLElement[]} */ ([...line.children]);
  setText(name, label);
  if (value.textContent !== text.replaceAll("`", "")) {
    // Unchanged text stays in place, so that a command stays selected.
    const parts = text.split("`").map((part, index) => (index % 2 ? make("code", "", part) : part));
    value.replaceChildren(...parts);
  }
  line.hidden = !text;
}
