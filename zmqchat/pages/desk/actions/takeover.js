/** Notices when a conversation goes to a colleague while this agent has a draft in it. */

import { t } from "../../ui/i18n.js";
import { chat, currentCase, team } from "../components.js";
import { letterStore } from "../letters/state/desk-store.js";

/** @type {Map<string, string | null>} the assignee when each draft began, by conversation */
const firstAssignees = new Map();

/**
 * Call this after each change of the open case or its draft.
 * @returns {string} the line for the composer, or ""
 */
export function trackTakeover() {
  const current = currentCase();
  if (chat.name === null || current === null || team === null) return "";
  const hasDraft = chat.hasDraft(chat.name) || letterStore.findAnswer(chat.name) !== null;
  if (!chat.composer.hasContent && !hasDraft) {
    firstAssignees.delete(chat.name);
    return "";
  }
  const { assignee } = current;
  if (!firstAssignees.has(chat.name) || team.isMine(current))
    firstAssignees.set(chat.name, assignee);
  if (assignee === null || assignee === firstAssignees.get(chat.name)) return "";
  return t("composer.taken_over", { name: team.getName(assignee) });
}
