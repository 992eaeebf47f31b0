/** Runs the simulated desks of one cluster. */

import { Desk } from "./desk.mjs";
import { serve } from "./serve.mjs";

serve(Desk);
