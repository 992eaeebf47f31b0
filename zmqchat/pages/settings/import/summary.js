/**
 * Describes a run: its title, its figures, and what happens next.
 *
 * @typedef {import("./run.js").Run} Run
 * @typedef {import("./run.js").Report} Report
 * @typedef {import("../../ui/i18n.js").Key} Key
 */

import { codeBlock, hint } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { dateFormatter, t } from "../../ui/i18n.js";
import { formatLargeSize, formatNumber } from "./figures.js";
import { addsAnything, isActive } from "./run.js";

/** @type {Record<string, Key>} */
const COUNTS = {
  customers: "search.customers",
  siteUsers: "import.site_users",
  linked: "import.linked",
  topics: "data.conversations",
  open: "import.open",
  messages: "search.messages",
  notes: "import.notes",
  files: "data.files",
  ratings: "import.ratings",
  agents: "ops.agents",
  labels: "labels.title",
  replies: "pages.replies",
};
const formatDate = dateFormatter({ dateStyle: "medium" });

/** @param {Run} run */
export function describeState(run) {
  const { dryRun } = run.request;
  const result = dryRun ? "import.ready" : "import.finished";
  /** @type {Record<Run["state"], Key>} */
  const titles = {
    running: dryRun ? "import.checking" : "import.running",
    done: dryRun && !addsAnything(run) ? "import.nothing" : result,
    stopping: "import.stopping",
    stopped: dryRun ? "import.interrupted" : "import.stopped",
    interrupted: "import.interrupted",
    failed: "import.failed",
  };
  return t(titles[run.state]);
}

/** @param {Run} run */
export function makeSummary(run) {
  const { error, report, request } = run;
  const notes = [...describeMessages(report), ...listNotes(run).map((key) => t(key))];
  return make(
    "div",
    "form-stack",
    error ? Object.assign(codeBlock(error), { lang: "en", dir: "ltr" }) : "",
    addsAnything(run) ? makeTable(report, request.dryRun) : "",
    make("div", "import-notes", ...notes.map((text) => hint(text))),
  );
}

/**
 * @param {Report} report
 * @param {boolean} isDryRun
 */
function makeTable({ added }, isDryRun) {
  const rows = Object.entries(COUNTS).filter(([name]) => added[name]).map(([name, key]) => {
    const heading = Object.assign(make("th", "", t(key)), { scope: "row" });
    if (name === "files" && added["fileBytes"]) heading.append(" · ", make("bdi", "", formatLargeSize(added["fileBytes"])));
    return make("tr", "", heading, make("td", "", formatNumber(added[name])));
  });
  const caption = make("caption", "form-hint", t(isDryRun ? "import.will_add" : "import.added"));
  return make("table", "import-counts", caption, make("tbody", "", ...rows));
}

/** @param {Report} report */
function describeMessages({ added, firstTime, lastTime, knownMessages }) {
  const lines = [];
  if (firstTime && lastTime) {
    const [first, last] = [firstTime, lastTime].map((time) => formatDate(new Date(time)));
    lines.push(t("import.period", { first, last }));
  }
  if (added.files) lines.push(t("import.files_count"));
  if (knownMessages) lines.push(t("import.known", { number: formatNumber(knownMessages) }));
  return lines;
}

/** @param {Run} run */
function listNotes(run) {
  const { dryRun } = run.request;
  const isDone = run.state === "done";
  /** @type {[Key, boolean][]} */
  const notes = [
    ["import.check_hint", dryRun],
    ["import.about_effects", dryRun && isDone && addsAnything(run)],
    ["import.may_close", isActive(run)],
    ["import.resumable", !dryRun && !isDone && !isActive(run)],
    ["import.by_command", !run.node],
  ];
  return notes.filter(([, applies]) => applies).map(([key]) => key);
}
