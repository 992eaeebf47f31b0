/**
 * Says what happens to an agent's running chats, before she goes away or signs out.
 *
 * @typedef {{count: number, hasColleague: boolean}} LeftChats
 */

import { ownNode } from "../net/own-node.js";
import { rethrowUnexpected } from "../client/rest.js";
import { t } from "../ui/i18n.js";

const TIMEOUT_MS = 2000; // a sign-out must not wait for this
const MAX_CHATS = 100;
const PAGE_SIZE = 500;

/** @param {LeftChats} chats */
export function describeLeftChats({ count, hasColleague }) {
  if (count === 0) return "";
  return `${t("away.running", { count })} ${t(hasColleague ? "away.passed_on" : "away.alone")}`;
}

/**
 * Ask the node, on a page that has no lists.
 * @param {string} user
 * @returns {Promise<LeftChats>} none if it does not respond
 */
export async function fetchLeftChats(user) {
  try {
    const [{ data: rows }, { data: team }, online] = await Promise.all([
      ownNode.get("/api/conversations", {
        query: { list: "mine", filter: "channel:chat", limit: MAX_CHATS },
        timeoutMs: TIMEOUT_MS,
      }),
      ownNode.get("/api/team", { timeoutMs: TIMEOUT_MS }),
      listOnline(),
    ]);
    return {
      count: rows.filter((row) => !row.case.snoozed && online.includes(row.conversation)).length,
      hasColleague: team.some((one) => one.here && one.user !== user && one.role !== "bot"),
    };
  } catch (error) {
    rethrowUnexpected(error);
    return { count: 0, hasColleague: false };
  }
}

async function listOnline() {
  /** @type {string[]} */
  const names = [];
  for (;;) {
    const page = await ownNode.get("/api/online", {
      query: { after: names.at(-1), limit: PAGE_SIZE },
      timeoutMs: TIMEOUT_MS,
    });
    names.push(...page.data);
    if (!page.hasMore) return names;
  }
}
