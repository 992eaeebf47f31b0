/**
 * The rules of the lists' filter.
 *
 * @typedef {import("../../client/protocol.js").Case} Case
 *
 * @typedef {object} ListFilter a missing property matches every conversation
 * @property {string} [status] a key of `STATUSES`
 * @property {string} [assignee] an account; "" for unassigned conversations
 * @property {string} [team] a team's id
 * @property {string} [label] a label's id
 * @property {string} [channel] a kind; "" for the chat
 */

import { getCustomerChannel } from "../conversation/channels.js";
import { STATUSES } from "./query.js";
import { sortSnoozed } from "./queue.js";

/**
 * @param {ListFilter} filter
 * @param {string} name the conversation
 * @param {Case | null} state null for a customer who has not written
 * @param {number[] | null} [earlierLabels] those of earlier topics, which only "All" matches
 */
export function matchesFilter(filter, name, state, earlierLabels) {
  const { status, assignee, team, label, channel } = filter;
  return Boolean(
    (status === undefined || (state && STATUSES[status](state))) &&
      (assignee === undefined || (state?.assignee ?? "") === assignee) &&
      (team === undefined || state?.team === team) &&
      (channel === undefined || getCustomerChannel(name) === channel) &&
      (label === undefined ||
        state?.labels?.includes(Number(label)) ||
        earlierLabels?.includes(Number(label))),
  );
}

/**
 * Order the "All" list: snoozed conversations by wake-up time, and open ones with the waiting first.
 * @param {ListFilter} filter
 * @param {string[]} names newest first
 * @param {import("./queue.js").CaseLookup} getCase
 * @param {Iterable<string>} waiting in queue order
 */
export function sortForFilter({ status }, names, getCase, waiting) {
  if (status === "snoozed") return sortSnoozed(names, getCase);
  return status === "open" ? [...new Set([...waiting, ...names])] : names;
}
