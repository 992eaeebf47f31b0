/** Connects known-pause.js to the node and to the browser's other tabs. */

import { serverNow } from "../client/clock.js";
import { ownNode } from "../net/own-node.js";
import { openBroadcast } from "./agent.js";
import { KnownPause } from "./known-pause.js";

const fetchEnd = async () => (await ownNode.get("/api/me/alerts")).data.pausedUntil ?? 0;

export const pause = new KnownPause(fetchEnd, openBroadcast("zmqchat-pause"), serverNow);
