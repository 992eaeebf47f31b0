/** A tab's real field and store, with an editor that has no page. */

import { Field } from "../../../zmqchat/pages/desk/letters/state/field.js";

export class Desk {
  conversation = null;
  letterId = "";
  hasCursor = false;
  #addresses;
  #sessions = new Map();

  /** `addresses` has the conversations that are answered by e-mail. */
  constructor(tab, addresses) {
    this.tab = tab;
    this.store = tab.store;
    this.#addresses = addresses;
    this.field = new Field(this.store, (id) => this.getSession(id));
    this.field.attach(this);
    this.store.onNotice((notice) => {
      this.field.reopenRefused(notice);
      if (notice.newId) this.#sessions.set(notice.newId, this.getSession(notice.id));
      this.field.followNewId(notice);
    });
    this.store.onChange(() => this.field.onStoreChanged());
  }

  get letter() {
    return this.store.get(this.letterId);
  }

  get recipient() {
    return this.letter?.content.to ?? this.conversation;
  }

  getSession(id) {
    if (!this.#sessions.has(id)) this.#sessions.set(id, { uploads: [] });
    return this.#sessions.get(id);
  }

  open(conversation) {
    if (conversation !== this.conversation) {
      this.conversation = conversation;
      this.letterId = "";
      this.field.update();
      this.field.onOpened();
    }
    this.focus();
  }

  read() {
    const { conversation, letterId, hasCursor } = this;
    const isMail = this.#addresses.has(conversation);
    const hasContent = Boolean(this.letter?.content.msg);
    return { conversation, letterId, hasCursor, isMail, hasContent, isNote: false };
  }

  beginAnswer() {
    return this.store.begin({ kind: "answer", conversation: this.conversation });
  }

  draw({ id, content }) {
    this.letterId = id;
    const to = this.#addresses.get(this.conversation);
    if (content.kind === "answer") this.store.change(id, { to }, { isDefault: true });
  }

  close() {
    this.letterId = "";
  }

  openLetter(id) {
    this.open(this.store.get(id).content.conversation);
    this.field.update(id);
    this.focus();
  }

  focus() {
    this.hasCursor = true;
  }

  release() {
    this.hasCursor = false;
  }

  onLeft() {}

  onBroken(error) {
    throw error;
  }
}
