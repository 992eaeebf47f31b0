/**
 * The statistics page for admins, leads and auditors: waiting customers, response times and ratings
 * for a date range and a team. Both filters are stored in the URL.
 *
 * @typedef {import("./net/protocol.js").Counts} Counts
 * @typedef {import("./net/protocol.js").Statistics} Statistics
 */

import { requireSignIn } from "./desk/agent.js";
import { hasLeadAccess, requestOwnNode } from "./net/account.js";
import { describeError } from "./net/failures.js";
import { sendRequest } from "./net/rest.js";
import { byId, make, setText } from "./ui/dom.js";
import { activateAppHeader } from "./ui/app-header.js";
import { dateFormatter, t, watchLanguage } from "./i18n.js";

const PATH = "/api/numbers";
const PRESET_DAYS = Object.freeze([1, 7, 30, 90]); // preset ranges in days, ending today
const REFRESH_MS = 60_000;
const TIMEOUT_MS = 30_000; // queries that span years are slow
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const MAX_DATES = 7; // date labels below the chart
const MAX_VALUES = 14; // value labels above the columns
const MAX_LINES = 4;
const DAY_FIRST = /^(\d{1,2})\.\s?(\d{1,2})\.\s?(\d{4})$/;
const YEAR_FIRST = /^(\d{4})[-/.]?(\d{1,2})[-/.]?(\d{1,2})$/;

const form = byId("span", HTMLFormElement);
const from = /** @type {HTMLInputElement} */ (form.elements.namedItem("from"));
const to = /** @type {HTMLInputElement} */ (form.elements.namedItem("to"));
const team = byId("team", HTMLSelectElement);
const errorLabel = byId("problem", HTMLElement);
const shortDate = dateFormatter({ dateStyle: "medium", timeZone: "UTC" });
const dayAndMonth = dateFormatter({ day: "numeric", month: "short", timeZone: "UTC" });
const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;

/** @type {Statistics | null} */
let statistics = null;
let lastRequestId = 0; // responses to older requests are ignored

const account = await requireSignIn();
activateAppHeader(account);
if (hasLeadAccess(account)) await start();
else renderLocalized(() => setText(errorLabel, t("numbers.admins_only")));

async function start() {
  byId("numbers", HTMLElement).hidden = false;
  const params = new URLSearchParams(location.search);
  const requested = [params.get("from") || daysAgo(6), params.get("to") || daysAgo(0)];
  const [first, last] = requested.map(parseDate);
  if (first && last) setRange(first, last);
  else setRange(daysAgo(6), daysAgo(0));
  renderLocalized(show);
  form.addEventListener("submit", (event) => event.preventDefault());
  form.addEventListener("change", refresh);
  setInterval(() => document.hidden || refresh(), REFRESH_MS);
  await loadTeams(params.get("team"));
  await refresh();
  if (!(first && last)) {
    setText(errorLabel, t("numbers.no_date", { text: requested[first ? 1 : 0] }));
  }
}

/** @param {string | null} selectedId */
async function loadTeams(selectedId) {
  const seesAll = account.role === "admin" || account.auditor;
  renderLocalized(
    () => setText(team.options[0], t(seesAll ? "numbers.all_teams" : "numbers.my_teams")),
  );
  try {
    for (const { id, name } of (await requestOwnNode({ path: "/api/teams" })).data.teams) {
      if (seesAll || account.leads?.includes(id)) {
        team.add(new Option(name, id, false, id === selectedId));
      }
    }
  } catch (error) {
    setText(errorLabel, describeError(error));
  }
  byId("team-filter", HTMLElement).hidden = team.length === 1;
}

/**
 * @param {string} text a date as typed into the URL
 * @returns {string} YYYY-MM-DD, "" if invalid
 */
function parseDate(text) {
  const [day, month, year] = DAY_FIRST.exec(text)?.slice(1) ?? [];
  const parts = year ? [year, month, day] : (YEAR_FIRST.exec(text)?.slice(1) ?? []);
  const field = make("input");
  field.type = "date";
  field.value = parts.map((part) => part.padStart(2, "0")).join("-");
  return field.value;
}

/** @param {() => void} action runs now and after each language change */
function renderLocalized(action) {
  watchLanguage(action);
  action();
}

/**
 * @param {string} first
 * @param {string} last
 */
function setRange(first, last) {
  from.value = first;
  to.value = last;
}

/** @param {number} days */
function daysAgo(days) {
  const date = new Date();
  date.setDate(date.getDate() - days);
  const parts = [date.getFullYear(), date.getMonth() + 1, date.getDate()];
  return parts.map((part) => String(part).padStart(2, "0")).join("-");
}

async function refresh() {
  if (!form.checkValidity()) return;
  if (from.value > to.value) {
    setText(errorLabel, t("numbers.backward"));
    return;
  }
  const range = { from: from.value, to: to.value, ...(team.value && { team: team.value }) };
  const query = { ...range, zone };
  const params = new URLSearchParams(range);
  history.replaceState(null, "", `?${params}`);
  const csvQuery = new URLSearchParams({ ...query, format: "csv", separator: listSeparator() });
  byId("save", HTMLAnchorElement).href = `${PATH}?${csvQuery}`;
  lastRequestId += 1;
  const requestId = lastRequestId;
  try {
    const auth = /** @type {const} */ ({ credentials: "same-origin", headers: {} });
    const response = await sendRequest(
      location.origin,
      { path: PATH, query, timeoutMs: TIMEOUT_MS },
      auth,
    );
    if (requestId !== lastRequestId) return;
    statistics = response.data;
    setText(errorLabel, "");
    show();
  } catch (error) {
    const text = describeError(error);
    if (requestId === lastRequestId) setText(errorLabel, text);
  }
}

/** Return the CSV separator: spreadsheets expect a semicolon in locales with a decimal comma. */
function listSeparator() {
  const parts = new Intl.NumberFormat(navigator.language).formatToParts(1.5);
  return parts.some(({ type, value }) => type === "decimal" && value === ",") ? ";" : ",";
}

function show() {
  byId("spans", HTMLElement).replaceChildren(...PRESET_DAYS.map(makePresetButton));
  if (statistics === null) return;
  const { total, waiting, longestMs, medianMs, mostMs, unanswered, displayNames } = statistics;
  const longest = longestMs === null ? "" : t("numbers.longest", { time: duration(longestMs) });
  const p90Text = mostMs === null ? "" : t("numbers.most", { time: duration(mostMs) });
  const unansweredText = unanswered ? t("numbers.unanswered", { count: unanswered }) : "";
  byId("totals", HTMLElement).replaceChildren(
    makeCard(t("numbers.waiting"), t("numbers.count", { count: waiting }), longest),
    makeCard(t("numbers.first_answer"), medianMs === null ? "–" : duration(medianMs), p90Text),
    makeCard(t("numbers.answers"), t("numbers.count", { count: total.answers }), unansweredText),
    makeCard(t("numbers.conversations"), t("numbers.count", { count: total.conversations }), ""),
    makeCard(t("numbers.ratings"), formatSatisfaction(total), ratingText(total)),
  );
  const { days, agents, sites } = statistics;
  showDays(days);
  const unknown = t("numbers.unknown");
  byId("tables", HTMLElement).replaceChildren(
    makeTable(t("numbers.by_agent"), agents, (name) => displayNames[name] ?? (name || unknown)),
    makeTable(t("numbers.by_site"), sites, (name) => name || unknown),
    makeTable(t("numbers.by_day"), days, formatDate),
  );
  if (statistics.topics) showTopics(statistics.topics);
}

/** @param {NonNullable<Statistics["topics"]>} topics */
function showTopics({ done, unlabelled, labels }) {
  const detail = labels.length && unlabelled ? t("numbers.unlabelled", { count: unlabelled }) : "";
  const card = makeCard(t("numbers.topics"), t("numbers.count", { count: done }), detail);
  byId("totals", HTMLElement).append(card);
  if (labels.length === 0) return;
  const body = labels.map((label) => {
    const counts = [label.done, label.open].map((count) => make("td", "", formatCount(count)));
    return make("tr", "", headCell(label.name, "row"), ...counts);
  });
  const headers = [t("numbers.topics"), t("numbers.topics_open")];
  byId("tables", HTMLElement).append(makeTableFrame(t("numbers.by_label"), headers, body));
}

/** @param {number} count the number of days */
function makePresetButton(count) {
  const text = count === 1 ? t("day.today") : t("numbers.days", { count });
  const button = make("button", "light", text);
  button.type = "button";
  button.addEventListener("click", () => {
    setRange(daysAgo(count - 1), daysAgo(0));
    refresh();
  });
  return button;
}

/**
 * @param {string} name
 * @param {string} value
 * @param {string} detail
 */
function makeCard(name, value, detail) {
  return make("div", "", make("dt", "", name), make("dd", "value", value), make("dd", "", detail));
}

/** @param {Counts} counts */
function formatSatisfaction({ good, bad }) {
  return good + bad === 0 ? "–" : `${Math.round((100 * good) / (good + bad))} %`;
}

/** @param {Counts} counts */
function ratingText({ good, bad }) {
  return good + bad === 0 ? "" : t("numbers.good_and_bad", { good, bad });
}

/** @param {Counts[]} days */
function showDays(days) {
  const max = Math.max(1, ...days.map(({ answers }) => answers));
  const step = gridStep(max);
  const top = Math.ceil(max / step) * step;
  const lines = [];
  for (let value = 0; value <= top; value += step) {
    const line = make("span", "line", t("numbers.count", { count: value }));
    line.style.insetBlockEnd = `${(100 * value) / top}%`;
    lines.push(line);
  }
  const labelStep = Math.ceil(days.length / MAX_DATES);
  const columns = days.map(({ name, answers }, index) => {
    const value = make("span", "", answers && days.length <= MAX_VALUES ? String(answers) : "");
    const bar = make("span", "column");
    bar.style.height = `${(100 * answers) / top}%`;
    const date = make("span", "date", index % labelStep === 0 ? dayAndMonth(new Date(name)) : "");
    const day = make("span", "day", value, bar, date);
    day.title = `${formatDate(name)}: ${answers}`;
    return day;
  });
  byId("days", HTMLElement).replaceChildren(...lines, ...columns);
}

/**
 * @param {number} max
 * @returns {number} the grid line interval: 1, 2 or 5 times a power of ten
 */
function gridStep(max) {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, max / MAX_LINES)));
  return [1, 2, 5, 10].map((factor) => factor * power).find((step) => max / step <= MAX_LINES) ?? max;
}

/**
 * @param {string} title
 * @param {Counts[]} rows
 * @param {(name: string) => string} formatName
 */
function makeTable(title, rows, formatName) {
  const max = Math.max(1, ...rows.map(({ answers }) => answers));
  const headers = [
    t("numbers.answers"),
    t("numbers.conversations"),
    t("numbers.good"),
    t("numbers.bad"),
  ];
  const body = rows.map(({ name, answers, conversations, good, bad }) => {
    const bar = make("span", "bar");
    bar.style.width = `${(100 * answers) / max}%`;
    const counts = [conversations, good, bad].map((count) => make("td", "", formatCount(count)));
    const answered = make("td", "", formatCount(answers), answers ? bar : "");
    return make("tr", "", headCell(formatName(name), "row"), answered, ...counts);
  });
  return makeTableFrame(title, headers, body);
}

/**
 * @param {string} title
 * @param {string[]} headers
 * @param {HTMLElement[]} body
 */
function makeTableFrame(title, headers, body) {
  const head = make("tr", "", ...[title, ...headers].map((text) => headCell(text, "col")));
  const frame = make("div", "table", make("table", "", make("thead", "", head), make("tbody", "", ...body)));
  frame.tabIndex = 0; // allows keyboard scrolling
  frame.setAttribute("role", "region");
  frame.setAttribute("aria-label", title);
  return frame;
}

/**
 * @param {string} text
 * @param {"col" | "row"} scope
 */
function headCell(text, scope) {
  const cell = make("th", "", make("bdi", "", text));
  cell.scope = scope;
  return cell;
}

/** @param {number} count */
function formatCount(count) {
  return count === 0 ? "–" : t("numbers.count", { count });
}

/** @param {string} date */
function formatDate(date) {
  return shortDate(new Date(date));
}

/** @param {number} ms */
function duration(ms) {
  if (ms < 2 * MINUTE_MS) return t("numbers.seconds", { count: Math.round(ms / 1000) });
  if (ms < 2 * HOUR_MS) return t("ago.minutes", { count: Math.round(ms / MINUTE_MS) });
  return t("ago.hours", { count: Math.round(ms / HOUR_MS) });
}
