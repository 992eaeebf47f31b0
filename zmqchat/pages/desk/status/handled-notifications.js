/** Closes this device's system notifications once their conversations have been handled. */

import { findWorker, ignoreBrowserRefusal } from "../../ui/browser/service-worker.js";
import { conversationFromPath } from "../../shell/address.js";

let lastState = "";

/**
 * @param {string | null} shown the open conversation
 * @param {import("../state/roster.js").Roster} roster
 * @param {boolean} isPartial whether customers who are not in the roster may be waiting
 */
export async function closeStaleNotifications(shown, roster, isPartial) {
  const waiting = roster.names.filter((name) => roster.summary(name).case?.waitingSince);
  // A desk in the background may be out of date, and would close new notifications.
  const state = document.hasFocus() ? `${waiting.length}/${shown}` : "";
  if (state === lastState) return;
  lastState = state;
  if (state === "") return;
  const worker = await findWorker();
  const notifications = await worker?.getNotifications?.().catch(ignoreBrowserRefusal);
  for (const notification of notifications ?? []) {
    const { page: path, isPush } = notification.data;
    const conversation = conversationFromPath(path);
    if (isPartial && conversation !== null && !roster.has(conversation)) continue;
    const isWaiting = conversation === null ? waiting.length > 0 : waiting.includes(conversation);
    if ((isPush && !isWaiting) || (shown !== null && conversation === shown)) notification.close();
  }
}
