/** Protects newer values from a stale form, where the route takes no version. */

import { Refused } from "../../client/rest.js";
import { t } from "../../ui/i18n.js";

/**
 * Refuse to replace a value that the user has not seen. The error shows it, so the next save passes.
 * @param {Record<string, unknown>} changes
 * @param {Record<string, unknown>} seen the values that the form began with; updated on a refusal
 * @param {Record<string, unknown>} stored freshly loaded
 */
export function refuseIfStale(changes, seen, stored = seen) {
  for (const [name, value] of Object.entries(changes)) {
    if (typeof value !== "string" || [value, seen[name]].includes(stored[name])) continue;
    seen[name] = stored[name];
    throw new Refused(t("staff_page.stale", { value: String(stored[name]) }), "stale_form");
  }
}
