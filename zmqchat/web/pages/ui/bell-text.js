/** The sentence that describes a notification. */

import { t } from "../i18n.js";

/** @param {import("../net/protocol.js").BellItem} item */
export function describeBellItem({ kind, author, authorName, customerName, team }) {
  const keys = /** @type {const} */ ({
    assigned: author ? "desk.assigned" : "desk.auto_assigned",
    mention: team ? "bell.team_mention" : "desk.mentioned",
    note: "bell.note_about",
    rating: "bell.rating",
    snooze: "bell.snooze",
  });
  return t(keys[kind] ?? "bell.title", { agent: authorName, name: customerName, team });
}
