/** The menu of time zones, with the browser's zone first. */

import { menuControl } from "../../shell/forms/controls.js";
import { t } from "../../ui/i18n.js";
import { BROWSER_ZONE } from "./week.js";

export function timeZoneControl() {
  const timeZones = /** @type {any} */ (Intl).supportedValuesOf?.("timeZone") ?? [];
  return menuControl([...new Set([BROWSER_ZONE, "UTC", ...timeZones])], (name) => {
    const zone = name.replaceAll("_", " ");
    return name === BROWSER_ZONE ? t("hours.own_zone", { zone }) : zone;
  });
}
