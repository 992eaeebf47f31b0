/** The menu of the node's time zones, with the browser's zone first. */

import { menuControl } from "../../shell/forms/controls.js";
import { metaContent } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { BROWSER_ZONE } from "./week.js";

export function timeZoneControl() {
  /** @type {string[][]} each zone's current name, then its former ones */
  const zones = metaContent("zmqchat-time-zones").split(" ").map((names) => names.split(","));
  const others = zones.filter((names) => !names.includes(BROWSER_ZONE)).map(([name]) => name);
  return menuControl([...new Set([BROWSER_ZONE, "UTC", ...others])], (name) => {
    const zone = (zones.find((names) => names.includes(name))?.[0] ?? name).replaceAll("_", " ");
    return name === BROWSER_ZONE ? t("hours.own_zone", { zone }) : zone;
  });
}
