/**
 * Removes conversations from the desk when they are erased, or hidden from this agent. A hidden
 * conversation keeps its drafts and unsent messages, since it may become visible again.
 */

import { byId, setText } from "../ui/dom.js";
import { showError } from "../ui/toasts.js";
import { t } from "../i18n.js";

export class Removal {
  #parts;
  #close;
  #changed;

  /**
   * @param {object} parts
   * @param {import("../chat/chat.js").Chat} parts.chat
   * @param {import("./inbox.js").Inbox} parts.inbox
   * @param {import("./lists.js").Lists} parts.lists
   * @param {import("./mentions.js").Mentions | null} parts.mentions
   * @param {import("../ui/display-names.js").DisplayNames} parts.names
   * @param {import("./note-form.js").NoteForm} parts.noteForm
   * @param {import("./presence.js").Presence} parts.presence
   * @param {import("./roster.js").Roster} parts.roster
   * @param {import("./search.js").Search} parts.search
   * @param {object} callbacks
   * @param {() => void} callbacks.close closes the open conversation
   * @param {() => void} callbacks.changed
   */
  constructor(parts, { close, changed }) {
    this.#parts = parts;
    this.#close = close;
    this.#changed = changed;
  }

  /** @param {string} conversation */
  onErased(conversation) {
    const { chat, names, noteForm, presence, roster } = this.#parts;
    if (chat.name === conversation) this.#close();
    for (const part of [chat, names, noteForm, presence, roster]) part.forget(conversation);
    this.unlist([conversation]);
  }

  /** Reload everything: a customer was erased, and the node does not know which one. */
  async onUnknownErased() {
    const { chat, inbox, lists, presence } = this.#parts;
    chat.reopen();
    await inbox.readAll(true);
    await presence.reload();
    lists.reset();
  }

  /** @param {string} conversation */
  onHidden(conversation) {
    this.closeHidden(conversation);
    this.#parts.roster.hide(conversation);
    this.unlist([conversation]);
  }

  /**
   * Close a hidden conversation if it is open, and explain why.
   * @param {string} conversation
   */
  closeHidden(conversation) {
    const { chat, noteForm } = this.#parts;
    if (chat.name !== conversation) return;
    const hasDraft = chat.hasDraft(conversation) || noteForm.hasDraft(conversation);
    const text = t(hasDraft ? "desk.hidden_with_draft" : "desk.hidden");
    const notice = byId("hidden-notice", HTMLElement);
    this.#close();
    setText(notice, text);
    if (notice.offsetParent === null) showError(text); // a phone now shows only the lists
    this.#changed();
  }

  /** @param {string[]} conversations the conversations that were removed from the roster */
  unlist(conversations) {
    const { lists, mentions, search } = this.#parts;
    for (const conversation of conversations) {
      search.forget(conversation);
      mentions?.forget(conversation);
    }
    lists.reset();
    this.#changed();
  }
}
