/**
 * Says what happens to an agent's running chats, before she goes away or signs out.
 *
 * @typedef {import("./unattended.js").LeftChats} LeftChats
 */

import { listOnline } from "../net/online.js";
import { ownNode } from "../net/own-node.js";
import { rethrowUnexpected } from "../client/rest.js";
import { serverNow } from "../client/clock.js";
import { t } from "../ui/i18n.js";
import { predictLeftChats } from "./unattended.js";

const TIMEOUT_MS = 2000; // a sign-out must not wait for this
const MAX_CHATS = 100;

/** @param {LeftChats} chats */
export function describeLeftChats({ count, unseenCount, hasColleague }) {
  if (count === 0) return "";
  const outlook = unseenCount ? t("away.unseen", { count: unseenCount }) : t("away.passed_on");
  return `${t("away.running", { count })} ${hasColleague ? outlook : t("away.alone")}`;
}

/**
 * Ask the node, on a page that has no lists.
 * @param {string} user
 * @returns {Promise<LeftChats>} none if it does not respond
 */
export async function fetchLeftChats(user) {
  try {
    const [{ data: rows }, { data: staff }, { data: teamList }, online] = await Promise.all([
      ownNode.get("/api/conversations", {
        query: { list: "mine", filter: "channel:chat", limit: MAX_CHATS },
        timeoutMs: TIMEOUT_MS,
      }),
      ownNode.get("/api/team", { timeoutMs: TIMEOUT_MS }),
      ownNode.get("/api/teams", { timeoutMs: TIMEOUT_MS }),
      listOnline(ownNode, { timeoutMs: TIMEOUT_MS }),
    ]);
    const chats = rows
      .filter((row) => !row.case.snoozed && online.names.includes(row.conversation))
      .map((row) => ({ case: row.case, lastTime: row.lastMessage?.createTime ?? row.updatedAt }));
    return predictLeftChats(chats, staff, teamList, { user, now: serverNow() });
  } catch (error) {
    rethrowUnexpected(error);
    return { count: 0, unseenCount: 0, hasColleague: false };
  }
}
