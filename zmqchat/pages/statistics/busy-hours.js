/**
 * A grid of weekdays and hours, shaded by the number of customers who wrote.
 *
 * @typedef {{weekday: number, hour: number, conversations: number, isOpen: boolean}} Cell
 */

import { byId, make, setText } from "../ui/dom.js";
import { dateFormatter, t } from "../ui/i18n.js";
import { useArrowKeys } from "./arrow-keys.js";
import { openOnClick } from "./listing.js";

const DAYTIME = [8, 17]; // always shown; other hours only if a customer wrote that early or late
const HOURS_PER_LABEL = 3; // wide enough for a time with AM or PM

const grid = byId("busy", HTMLElement);
const shortDay = dateFormatter({ weekday: "short", timeZone: "UTC" });
const longDay = dateFormatter({ weekday: "long", timeZone: "UTC" });
const clockTime = dateFormatter({ hour: "numeric", minute: "2-digit", timeZone: "UTC" });

/** @param {import("./requests.js").Report} report */
export function showBusyHours({ busyHours, filters }) {
  const cells = busyHours.flatMap((hours, weekday) =>
    hours.map((cell, hour) => ({ ...cell, weekday, hour })),
  );
  const used = [...DAYTIME, ...cells.filter((cell) => cell.conversations).map(({ hour }) => hour)];
  const [first, last] = [Math.min(...used), Math.max(...used)];
  const shown = cells.filter(({ hour }) => first <= hour && hour <= last);
  const busiest = shown.reduce((a, b) => (b.conversations > a.conversations ? b : a));
  const rows = busyHours.map((_, weekday) => {
    const day = Object.assign(make("th", "", shortDay(toDate(weekday, 0))), { scope: "row" });
    const hours = shown.filter((cell) => cell.weekday === weekday);
    return make("tr", "", day, ...hours.map((cell) => makeCell(cell, busiest, filters)));
  });
  const times = make("tr", "", make("td"));
  for (let hour = first; hour + HOURS_PER_LABEL <= last + 1; hour += HOURS_PER_LABEL) {
    const time = make("td", "", clockTime(toDate(0, hour)));
    times.append(Object.assign(time, { colSpan: HOURS_PER_LABEL }));
  }
  const table = make("table", "", make("tbody", "", ...rows), make("tfoot", "", times));
  table.style.setProperty("--hours", String(last - first + 1));
  grid.replaceChildren(table);
  useArrowKeys(grid);
  const summary = busiest.conversations > 0 ? t("busy.busiest", describeHour(busiest)) : "";
  setText(byId("busiest", HTMLElement), summary);
  byId("busy-closed", HTMLElement).hidden = shown.every(({ isOpen }) => isOpen);
}

/**
 * @param {Cell} cell
 * @param {Cell} busiest
 * @param {import("./requests.js").Filters} filters
 */
function makeCell(cell, busiest, filters) {
  const { weekday, hour, conversations: count, isOpen } = cell;
  const box = make(count > 0 ? "button" : "span", "hour");
  box.classList.toggle("closed", !isOpen);
  if (!(box instanceof HTMLButtonElement)) return make("td", "", box);
  const partName = t("busy.hour", describeHour(cell));
  const closed = isOpen ? [] : [t("busy.closed")];
  box.title = [partName, t("listing.conversations", { count }), ...closed].join(" · ");
  box.setAttribute("aria-label", box.title);
  box.style.setProperty("--share", String(count / busiest.conversations));
  openOnClick(box, () => ({ figure: "busy", filters, part: { weekday, hour }, partName }));
  return make("td", "", box);
}

/** @param {Cell} cell */
function describeHour({ weekday, hour }) {
  const [start, end] = [toDate(weekday, hour), toDate(weekday, hour + 1)];
  return { day: longDay(start), from: clockTime(start), to: clockTime(end) };
}

/**
 * @param {number} weekday 0 for Monday
 * @param {number} hour
 */
function toDate(weekday, hour) {
  return new Date(Date.UTC(2024, 0, 1 + weekday, hour)); // that year began on a Monday
}
