/**
 * The table of channels in "Now", and the counts that it shares with the table of agents.
 *
 * @typedef {{open: number, waiting: number, overdue: number}} Counts
 * @typedef {Counts & {channel: string, targetS: number, deadline: string | null, windowEndsAt: string | null}} Channel
 */

import { kindIcon, kindName } from "../shell/channel-kinds.js";
import { serverNow } from "../client/clock.js";
import { byId, make, replaceElement, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { KeyedList } from "../ui/keyed-list.js";
import { openOnClick } from "./listing.js";
import { formatCount, formatDuration, formatLateness } from "./metrics.js";
import { lastDays } from "./periods.js";

const COLUMNS = /** @type {const} */ (["open", "waiting", "overdue"]);
const table = byId("channels", HTMLTableElement);
const rows = new KeyedList(table.tBodies[0], {
  getKey: ({ channel }) => channel,
  make: makeRow,
  update: updateRow,
});

/** @param {Channel[]} channels */
export function showChannels(channels) {
  table.hidden = channels.length < 2;
  rows.show(channels);
}

/** @param {Record<string, string>} filter */
export function listPath(filter) {
  const query = new URLSearchParams(filter);
  return `/desk?${query}`;
}

/** @param {Record<string, string>} filter a channel or an assignee */
export function makeOverdueButton(filter) {
  return openOnClick(make("button"), () => ({
    figure: "overdue",
    filters: lastDays(1),
    part: filter,
  }));
}

export function makeCountCells() {
  return COLUMNS.map((name) => make("td", `total-${name} total`, make("span")));
}

/**
 * @param {HTMLElement} row
 * @param {Counts} counts
 * @param {Record<string, string>} filter selects the row's conversations at the desk
 */
export function updateCounts(row, counts, filter) {
  row.querySelectorAll(".total > *").forEach((shown, index) => {
    const name = COLUMNS[index];
    if (name === "overdue" && counts.overdue) {
      const button = shown instanceof HTMLButtonElement ? shown : makeOverdueButton(filter);
      setText(button, formatCount(counts.overdue));
      if (button !== shown) shown.replaceWith(button);
      return;
    }
    const href = listPath(name === "open" ? filter : { ...filter, list: "waiting" });
    const link = Object.assign(make("a", "", formatCount(counts[name])), { href });
    replaceElement(shown, counts[name] ? link : make("span", "aside", "–"));
  });
}

/**
 * @param {Channel} figures
 * @returns {HTMLElement}
 */
function makeRow({ channel }) {
  const href = listPath({ channel: channel || "chat" });
  const link = Object.assign(make("a", "", kindIcon(channel), make("bdi")), { href });
  const header = Object.assign(make("th", "", link), { scope: "row" });
  return make("tr", "", header, make("td", "state"), ...makeCountCells(), make("td", "due"));
}

/**
 * @param {HTMLElement} row
 * @param {Channel} figures
 */
function updateRow(row, figures) {
  const [target, , , , due] = row.querySelectorAll("td");
  setText(row.querySelectorAll("bdi")[0], kindName(figures.channel));
  setText(target, formatDuration(figures.targetS));
  updateCounts(row, figures, { channel: figures.channel || "chat" });
  setText(due, describeDeadline(figures));
  due.classList.toggle("closing", figures.windowEndsAt !== null);
}

/** @param {Channel} figures */
function describeDeadline({ deadline, windowEndsAt }) {
  if (deadline === null) return "–";
  const seconds = (Date.parse(windowEndsAt ?? deadline) - serverNow()) / 1000;
  if (seconds < 0) return formatLateness(windowEndsAt ?? deadline);
  const time = formatDuration(seconds);
  return t(windowEndsAt ? "now.closes_in" : "now.due_in", { time });
}
