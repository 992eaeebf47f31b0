/** Describes colleagues' drafts, for a conversation and for its row. */

import { serverNow } from "../../client/clock.js";
import { relativeTime } from "../../shell/relative-time.js";
import { staffName } from "../../shell/staff-name.js";
import { t } from "../../ui/i18n.js";
import { letterStore } from "../letters/state/desk-store.js";

const MINUTE_MS = 60_000;

/**
 * @param {string} conversation
 * @returns {string} such as "Mia has a draft, 4 min", or ""
 */
export function describeColleagueDrafts(conversation) {
  const texts = letterStore.colleagues(conversation).map(({ agent, since }) => {
    const start = Math.min(new Date(since).getTime(), serverNow() - MINUTE_MS); // never "now"
    return t("people.has_draft", { name: staffName(agent), time: relativeTime(new Date(start)) });
  });
  return texts.join(" · ");
}
