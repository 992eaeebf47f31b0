/** The done conversations of a long shift, as the events that a desk would have received. */

import { KEY } from "./records.mjs";

const PAGE_ROWS = 200;
const eventsByTeam = new Map();

/** The desks of a team share one load. */
export function loadShift(team, fetch) {
  if (!eventsByTeam.has(team)) eventsByTeam.set(team, load(fetch));
  return eventsByTeam.get(team);
}

async function load(fetch) {
  const rows = [];
  let page;
  do {
    const before = page ? `&before=${rows.at(-1).cursor}` : "";
    page = await (await fetch(`/api/conversations?list=all&limit=${PAGE_ROWS}${before}`)).json();
    rows.push(...page.data);
  } while (page.hasMore);
  return rows
    .filter(({ conversation }) => conversation.startsWith("shop:past"))
    .map((row) => JSON.stringify({ key: KEY.LISTS, data: { row } }))
    .reverse();
}
