/** The pause of an agent's alerts, which her account stores. */

import { ownNode } from "../net/own-node.js";
import { openBroadcast } from "./agent.js";

/** A page that changes the pause posts here, so that a desk in the background learns of it. */
export const pauseChanges = openBroadcast("zmqchat-pause");

/** @returns {Promise<number>} milliseconds since 1970; 0 without a pause */
export async function fetchPauseEnd() {
  return (await ownNode.get("/api/me/alerts")).data.pausedUntil ?? 0;
}
