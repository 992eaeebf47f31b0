/** Describes the state of a search, in the palette and above the list. */

import { describeError } from "../../net/failures.js";
import { describeMissing } from "../../net/load-state.js";
import { t } from "../../ui/i18n.js";
import { isLost } from "../state/matches.js";

/**
 * @param {Pick<import("../state/matches.js").Matches, "isPending" | "error" | "page">} matches
 * @param {string} total the text for a finished search
 */
export function describeSearch({ isPending, error, page }, total) {
  if (error)
    return isLost(error) ? describeMissing(t("search.result"), null) : describeError(error);
  if (isPending || !page) return t("search.running");
  return page.complete ? total : `${total} · ${t("search.incomplete")}`;
}
