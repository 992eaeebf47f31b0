/** Connects known-pause.js to the node. */

import { serverNow } from "../client/clock.js";
import { ownNode } from "../net/own-node.js";
import { KnownPause } from "./known-pause.js";

const fetchEnd = async () => (await ownNode.get("/api/me/alerts")).data.pausedUntil ?? 0;

export const pause = new KnownPause(fetchEnd, serverNow);
