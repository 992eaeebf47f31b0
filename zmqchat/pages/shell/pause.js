/** The pause of an agent's alerts, which her account stores. */

import { ownNode } from "../net/own-node.js";
import { openBroadcast } from "./agent.js";

export const pauseChanges = openBroadcast("zmqchat-pause");

/** Report a changed pause to all pages of this browser. A channel gets none of its own messages. */
export function announcePause() {
  const channel = openBroadcast("zmqchat-pause");
  channel?.postMessage(null);
  channel?.close();
}

/** @returns {Promise<number>} milliseconds since 1970; 0 without a pause */
export async function fetchPauseEnd() {
  return (await ownNode.get("/api/me/alerts")).data.pausedUntil ?? 0;
}
