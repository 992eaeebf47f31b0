/** The packages of this folder, which the scripts install into .venv. */

import { createRequire } from "node:module";

const require = createRequire(new URL("../../../../../.venv/desks/", import.meta.url));

export const linkedom = require("linkedom");
export const { WebSocket } = require("ws");
