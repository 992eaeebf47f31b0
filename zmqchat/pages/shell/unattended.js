/**
 * Which chats reach a colleague without their agent. The desk's running chats follow these rules, and
 * so does the text that any staff page shows before she leaves.
 *
 * @typedef {import("../client/protocol.js").TeamInfo} TeamInfo
 * @typedef {{teams: TeamInfo[], restricted: boolean, deleted?: string[],
 *   deletedNames?: Record<string, string>}} TeamList if restricted,
 *   agents see only their teams' conversations; `deleted` teams still have conversations
 *
 * @typedef {object} LeftChats
 * @property {number} count her chats whose customer is here
 * @property {number} unseenCount those of them that no available colleague would see
 * @property {boolean} hasColleague whether any is available
 */

/**
 * For this long after its last message, an own chat stays although its customer has left, and an
 * absent colleague's chat can become unattended.
 */
export const STAY_MS = 30 * 60_000;
const RESERVED_MS = 2 * 60_000; // after an agent has left, as in chat/presence/availability.py

/**
 * @param {{lastTime: string}} chat
 * @param {number} now
 */
export function isRecent({ lastTime }, now) {
  return now - Date.parse(lastTime) < STAY_MS;
}

/**
 * Whether the team has members and the agent is not one of them.
 * @param {TeamInfo | undefined} team
 * @param {string} agent
 */
export function isOtherTeam(team, agent) {
  const members = team?.members ?? [];
  return members.length > 0 && members.every(({ user }) => user !== agent);
}

/**
 * Predict what happens to an agent's chats if she leaves now. A customer who waits enters the queue,
 * and a recent chat becomes unattended, but only for colleagues who may see it.
 * @param {{case: import("../client/protocol.js").Case | null, lastTime: string}[]} chats
 * @param {{user: string, role: string, here: boolean}[]} staff enabled agents, admins and bots, including her
 * @param {TeamList} teamList
 * @param {{user: string, now: number}} departure
 * @returns {LeftChats}
 */
export function predictLeftChats(chats, staff, { teams, restricted }, { user, now }) {
  const colleagues = staff.filter((one) => one.here && one.user !== user && one.role !== "bot");
  const isVisible = (/** @type {string | null | undefined} */ id) => {
    const members = teams.find((one) => one.id === id)?.members.map((one) => one.user) ?? [];
    return colleagues.some(
      (one) => !restricted || !id || one.role === "admin" || members.includes(one.user),
    );
  };
  const seen = chats
    .filter((chat) => chat.case?.waitingSince || isRecent(chat, now + RESERVED_MS))
    .filter((chat) => isVisible(chat.case?.team));
  const count = chats.length;
  return { count, unseenCount: count - seen.length, hasColleague: colleagues.length > 0 };
}
