/**
 * Removes conversations from the desk when they are erased, or hidden from this agent. A hidden
 * conversation keeps its drafts and unsent messages until the next page load, since it may become
 * visible again. They go then, because a restricted agent cannot tell it from an erased one.
 */

import { forgetDrafts, listLocalConversations } from "../compose/local-data.js";
import { Refused, rethrowUnexpected } from "../client/rest.js";
import { byId, setText } from "../ui/dom.js";
import { closeNotifications } from "../ui/browser/notifications.js";
import { showError, showToast } from "../ui/toasts.js";
import { t } from "../ui/i18n.js";
import { forgetErased } from "./actions/action-result.js";
import { letterStore } from "./letters/state/desk-store.js";
import { conversationErased, conversationUnlisted } from "./state/signals.js";

// The dialogs that show a part of the open conversation, or act on it.
const CONVERSATION_DIALOGS = ".popover:not(#bell-panel,#status-menu),.edit-dialog,.large,.mail-original";

export class RemovalHandler {
  #components;
  #user;
  #close;
  #onChanged;
  /** @type {Set<string>} the unchecked conversations for which an earlier page has left texts */
  #leftovers;

  /**
   * @param {object} components
   * @param {import("../net/api.js").Api} components.api
   * @param {import("./state/case-requests.js").CaseRequests} components.caseRequests
   * @param {import("../chat/chat.js").Chat} components.chat
   * @param {import("./lists/lists.js").Lists} components.lists
   * @param {import("./writing/note-form.js").NoteForm} components.noteForm
   * @param {import("./state/presence.js").Presence} components.presence
   * @param {import("./state/roster.js").Roster} components.roster
   * @param {object} options
   * @param {string} options.user the signed-in agent's account
   * @param {() => void} options.close closes the open conversation
   * @param {() => void} options.onChanged
   */
  constructor(components, { user, close, onChanged }) {
    this.#components = components;
    this.#user = user;
    this.#leftovers = listLocalConversations(user);
    this.#close = () => {
      for (const dialog of document.querySelectorAll("dialog")) {
        if (dialog.matches(CONVERSATION_DIALOGS)) dialog.close();
      }
      close();
    };
    this.#onChanged = onChanged;
  }

  /** @param {string} conversation */
  onErased(conversation) {
    if (this.#components.chat.name === conversation) this.#close();
    conversationErased.emit(conversation);
    this.removeFromLists([conversation]);
  }

  /**
   * Handle a full load of the conversation list, which may follow erasures that this page missed.
   * @param {string[]} removed the conversations that are no longer listed
   */
  async onFullLoad(removed) {
    const { roster } = this.#components;
    if (removed.length > 0) this.removeFromLists(removed);
    for (const conversation of removed) forgetErased(conversation);
    for (const conversation of listLocalConversations(this.#user)) {
      try {
        if (!roster.has(conversation)) await this.#checkUnlisted(conversation);
        this.#leftovers.delete(conversation);
      } catch (error) {
        rethrowUnexpected(error);
      }
    }
  }

  /** @param {string} conversation delete its texts from this browser if it is gone */
  async #checkUnlisted(conversation) {
    const { api, chat, presence } = this.#components;
    const isLeftover = this.#leftovers.has(conversation);
    try {
      const { messages } = await api.history(conversation, {}, 1);
      if (messages.length > 0 || !isLeftover) return;
      // Retention has deleted it, unless this is a visitor who has not written yet.
      await presence.reload();
      if (presence.people.has(conversation) || chat.name === conversation) return;
      forgetDrafts(this.#user, conversation);
      await letterStore.handOver(conversation);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (error.code === "erased") this.onErased(conversation);
      if (error.code !== "not_found" || !isLeftover) return;
      await letterStore.handOver(conversation);
      conversationErased.emit(conversation);
      await letterStore.refresh(); // the node keeps her own words if it is only hidden
    }
  }

  /** Remove the rows of customers whom the node no longer lists. Call after reloading. */
  removeUnlisted() {
    const { lists, presence, roster } = this.#components;
    lists.remove((name) => !roster.has(name) && !presence.people.has(name));
  }

  /** @param {string} conversation */
  onHidden(conversation) {
    this.closeHidden(conversation);
    this.#components.roster.hide(conversation);
    this.removeFromLists([conversation]);
  }

  /**
   * Close a hidden conversation if it is open, and explain why.
   * @param {string} conversation
   */
  closeHidden(conversation) {
    const { caseRequests, chat, noteForm } = this.#components;
    if (chat.name !== conversation) return;
    const hasDraft = chat.hasDraft(conversation) || noteForm.hasDraft(conversation) || letterStore.findAnswer(conversation) !== null;
    this.#close();
    this.#onChanged();
    // If this agent reassigned the conversation, the response may still be pending, so wait for it.
    caseRequests.popRecipient(conversation).then((name) => this.#explainHidden(name, hasDraft));
  }

  /**
   * @param {string} name the colleague or team that this agent assigned the conversation to, or ""
   * @param {boolean} hasDraft
   */
  #explainHidden(name, hasDraft) {
    const text = name
      ? t(hasDraft ? "desk.reassigned_with_draft" : "desk.reassigned", { name })
      : t(hasDraft ? "desk.hidden_with_draft" : "desk.hidden");
    const notice = byId("hidden-notice", HTMLElement);
    if (!this.#components.chat.name) setText(notice, text);
    if (notice.offsetParent !== null) return;
    // The notice is not visible, as on a phone, so show a toast instead.
    if (name) showToast(text, "good");
    else showError(text);
  }

  /** @param {string[]} conversations the conversations that were removed from the roster */
  removeFromLists(conversations) {
    const { lists } = this.#components;
    for (const conversation of conversations) {
      conversationUnlisted.emit(conversation);
      closeNotifications(conversation);
    }
    const removed = new Set(conversations);
    lists.remove((name) => removed.has(name));
  }
}
