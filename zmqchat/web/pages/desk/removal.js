/**
 * Removes conversations from the desk when they are erased, or hidden from this agent. A hidden
 * conversation keeps its drafts and unsent messages, since it may become visible again.
 *
 * The roster holds the desk's summary of each conversation.
 */

import { byId, setText } from "../ui/dom.js";
import { showError, showToast } from "../ui/toasts.js";
import { t } from "../i18n.js";

export class RemovalHandler {
  #components;
  #close;
  #onChanged;

  /**
   * @param {object} components
   * @param {import("./case-requests.js").CaseRequests} components.caseRequests
   * @param {import("../chat/chat.js").Chat} components.chat
   * @param {import("./inbox.js").Inbox} components.inbox
   * @param {import("./lists.js").Lists} components.lists
   * @param {import("./mentions.js").Mentions | null} components.mentions
   * @param {import("../ui/display-names.js").DisplayNames} components.names
   * @param {import("./note-form.js").NoteForm} components.noteForm
   * @param {import("./presence.js").Presence} components.presence
   * @param {import("./roster.js").Roster} components.roster
   * @param {import("./search.js").Search} components.search
   * @param {object} callbacks
   * @param {() => void} callbacks.close closes the open conversation
   * @param {() => void} callbacks.onChanged
   */
  constructor(components, { close, onChanged }) {
    this.#components = components;
    this.#close = close;
    this.#onChanged = onChanged;
  }

  /** @param {string} conversation */
  onErased(conversation) {
    const { chat, names, noteForm, presence, roster } = this.#components;
    if (chat.name === conversation) this.#close();
    for (const store of [chat, names, noteForm, presence, roster]) store.forget(conversation);
    this.removeFromLists([conversation]);
  }

  /** Reload everything: a customer was erased, and the node does not know which one. */
  async onUnknownErased() {
    const { chat, inbox, presence } = this.#components;
    chat.reopen();
    await inbox.reload(true);
    await presence.reload();
    this.removeUnlisted();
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
    const hasDraft = chat.hasDraft(conversation) || noteForm.hasDraft(conversation);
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
    const { lists, mentions, search } = this.#components;
    for (const conversation of conversations) {
      search.forget(conversation);
      mentions?.forget(conversation);
    }
    const removed = new Set(conversations);
    lists.remove((name) => removed.has(name));
  }
}
