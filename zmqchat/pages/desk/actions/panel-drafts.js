/** The texts that the "Assign" and "Snooze" panels remember while they are closed. */

import { desk } from "../../chat/session.js";
import { Drafts, PANEL_PREFIXES } from "../../compose/drafts.js";
import { account } from "../components.js";
import { conversationErased } from "../state/signals.js";

/** @param {keyof typeof PANEL_PREFIXES} panel */
export function getPanelDrafts(panel) {
  return new Drafts(account?.user ?? desk, PANEL_PREFIXES[panel]);
}

export const SELECTION = ""; // in place of a conversation, for drafts and results

/** @param {string} conversation */
export function forgetPanelDrafts(conversation) {
  getPanelDrafts("assign").forget(conversation);
  getPanelDrafts("snooze").forget(conversation);
}

conversationErased.subscribe((conversation) => {
  forgetPanelDrafts(conversation);
  getPanelDrafts("record").forget(conversation);
  forgetPanelDrafts(SELECTION); // its text may be about the erased customer
});
