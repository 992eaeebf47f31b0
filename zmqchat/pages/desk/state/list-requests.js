/**
 * The requests for the desk's lists.
 *
 * Upgrade from 0.5: its nodes cannot count, and ignore `filter`. Their pages then have further
 * rows, which the lists filter out like any other.
 *
 * @typedef {import("./list-ranges.js").ListQuery} ListQuery
 * @typedef {import("../../net/api.js").Api} Api
 */

import { nullIfNotFound } from "../../client/rest.js";
import { EXCERPT_CHARS } from "../../net/api.js";

const MAX_FILTERS = 90; // per request
const LABEL = "label:";

/**
 * @param {Api} api
 * @param {ListQuery} query
 * @param {number} limit
 * @param {string} [before] a cursor
 * @returns {Promise<import("../../net/api.js").HeadPage>}
 */
export async function fetchPage(api, query, limit, before) {
  const order = chooseOrder(api, query, before);
  const path = `/api/conversations?${encode(query)}`;
  const result = await api.request({
    path,
    query: { excerpt: EXCERPT_CHARS, order, deadlines: "adjusted", limit, before },
  });
  return { ...result, heads: result.data };
}

/**
 * @param {Api} api
 * @param {ListQuery} query
 * @returns {Promise<number | undefined>}
 */
export async function fetchTotal(api, query) {
  if (query.filters.length > MAX_FILTERS) return undefined;
  const path = `/api/conversation-count?${encode(query)}`;
  return (await nullIfNotFound(api.request({ path })))?.data;
}

/**
 * @param {Api} api
 * @param {ListQuery} query
 * @param {string} [before]
 */
function chooseOrder(api, { list }, before) {
  if (list === "waiting") return "queue";
  if (list !== "snoozed") return undefined;
  // Upgrade from 0.5: its nodes refuse this order. A list continues in the order of its cursor.
  const isByWakeTime = before ? before.startsWith("w") : api.changes.isUpgraded;
  return isByWakeTime ? "wake" : undefined;
}

/** @param {ListQuery} query */
function encode({ list, filters }) {
  const parameters = new URLSearchParams({ list });
  for (const filter of filters.slice(0, MAX_FILTERS)) {
    if (filter.startsWith(LABEL)) parameters.set("label", filter.slice(LABEL.length));
    else parameters.append("filter", filter);
  }
  return parameters;
}
