/** What the tab's title and the empty pane say about the agent's work. */

/**
 * A tab in the background shows only the start of its title.
 * @param {number} pendingCount
 * @param {{unattended: string[], silent: string[]}} running
 * @param {boolean} isLost whether the connection is, so that the counts are outdated
 * @param {typeof import("../../ui/i18n.js").t} t
 */
export function makeTitle(pendingCount, { unattended, silent }, isLost, t) {
  const silentCount = silent.filter((name) => !unattended.includes(name)).length;
  const chats = [
    unattended.length && t("queue.unattended_count", { count: unattended.length }),
    silentCount && t("queue.silent_count", { count: silentCount }),
  ];
  const count = pendingCount > 0 && !isLost ? `(${pendingCount}) ` : "";
  const states = isLost ? [t("header.disconnected")] : chats.filter(Boolean);
  return count + [...states, t("desk.name")].join(" · ");
}

/**
 * @param {{waiting: number, silent: number, withBots?: number, known: number}} counts of conversations
 * @param {{role: string} | null} account
 */
export function getPaneState({ waiting, silent, withBots, known }, account) {
  if (waiting > 0) return "waiting";
  if (silent > 0) return "silent";
  if (withBots) return "bots";
  if (known > 0) return "answered";
  // An agent's lists may be empty only because all conversations belong to other teams.
  return account === null || account.role === "admin" ? "setup" : "empty";
}
