/** Loads the styles of the desk's lazy modules together; each sheet restyles the whole page. */

import { loadStyles } from "../ui/on-demand.js";

// In this order, since the desk's rules override those of popovers.
await Promise.all([loadStyles("popover.css"), loadStyles("desk-lazy.css")]);
