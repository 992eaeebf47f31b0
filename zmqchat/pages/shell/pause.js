/** The page's one `KnownPause`. */

import { serverNow } from "../client/clock.js";
import { KnownPause } from "./known-pause.js";

export const pause = new KnownPause(serverNow);
