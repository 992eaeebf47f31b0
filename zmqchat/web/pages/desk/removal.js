/** Removes erased conversations from the desk. */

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
