/**
 * Decides what the message field writes to, and whether the cursor may stay in it. The field holds a
 * chosen letter, or else the open conversation's answer, or else the chat's draft.
 *
 * Only the agent chooses who gets her words. If the recipient changes in any other way, the cursor
 * leaves the field.
 *
 * @typedef {import("./entry.js").Letter} Letter
 * @typedef {import("./store.js").Notice} Notice
 *
 * @typedef {object} Screen
 * @property {string | null} conversation
 * @property {string} letterId "" while the chat has the field, as after each change of conversation
 * @property {boolean} isMail whether the conversation is answered by e-mail
 * @property {boolean} isNote
 * @property {boolean} hasContent
 * @property {boolean} hasCursor whether any field of the page has it
 *
 * @typedef {object} Editor
 * @property {() => Screen} read
 * @property {() => Letter} beginAnswer
 * @property {() => Letter} takeFromChat
 * @property {(letter: Letter, previous: Letter | null) => void} draw
 * @property {() => void} close returns the field to the chat
 * @property {(id: string) => void} openLetter goes to its conversation, and focuses it
 * @property {() => void} focus
 * @property {() => void} release takes the cursor out of the field
 * @property {(letter: Letter) => void} onLeft
 * @property {(error: unknown) => void} onBroken
 */

import { isDraft } from "./store.js";

export class Field {
  /** Drawing fills in defaults. That changes the store, which asks for another update. */
  isUpdating = false;
  #store;
  #getSession;
  /** @type {Editor | null} none on a read-only desk */
  #editor = null;
  /** @type {Letter | null} as it was last drawn */
  #shown = null;
  /** @type {Map<string | null, string>} the answer that was last shown, by conversation */
  #lastAnswers = new Map();
  #justSent = ""; // the id of the last forward or new e-mail, until the agent does something else
  #isOpening = false; // until the drafts have loaded, or the agent does something

  /**
   * @param {import("./store.js").LetterStore} store
   * @param {(id: string) => import("../sessions.js").Session} getSession
   */
  constructor(store, getSession) {
    this.#store = store;
    this.#getSession = getSession;
  }

  /** @param {Editor} editor */
  attach(editor) {
    this.#editor = editor;
  }

  /** @param {Letter} letter */
  isEditable(letter) {
    const isOpen = isDraft(letter) || letter.status === "undoing";
    return isOpen && !this.#getSession(letter.id).isPreparing;
  }

  /** @param {Letter} letter */
  isLeaving({ id, status }) {
    return status === "sending" || this.#getSession(id).isPreparing;
  }

  /** @param {string} [wanted] the letter to show; by default the open one, and "" for the answer */
  update(wanted) {
    const editor = this.#editor;
    if (!editor || this.isUpdating) return;
    this.isUpdating = true;
    try {
      this.#show(editor, wanted ?? editor.read().letterId);
    } catch (error) {
      editor.onBroken(error);
    } finally {
      this.isUpdating = false;
    }
  }

  onOpened() {
    this.#justSent = "";
    this.#isOpening = true;
    this.#resumeForward();
  }

  /** The agent has pressed a key or a button, anywhere. */
  onPressed() {
    this.#isOpening = false;
  }

  /** The agent has changed the text of any field. */
  onTyped() {
    this.#justSent = "";
  }

  /** @param {Letter} letter no other draft may follow an answer into the field */
  onSend({ id, content }) {
    if (content.kind !== "answer") {
      this.#justSent = id;
      return;
    }
    for (const other of this.#listEditable(content.conversation).filter(isAnswer))
      this.#getSession(other.id).isPutAside = other.id !== id;
  }

  /**
   * She may still add a postscript. Only from one e-mail to the next does the cursor stay, since
   * Enter sends nothing there.
   * @param {() => void} openNext opens the next conversation, if there is one
   */
  advanceAfterSend(openNext) {
    const before = this.#editor?.read();
    openNext();
    const after = this.#editor?.read();
    if (before?.conversation === after?.conversation) return;
    const isMailToMail = before?.isMail && after?.isMail && this.#shown && isAnswer(this.#shown);
    if (!isMailToMail) this.#editor?.release();
  }

  onStoreChanged() {
    this.update();
    const before = this.#shown;
    this.#resumeForward();
    if (this.#shown?.id !== before?.id) this.#editor?.release(); // the drafts have loaded late
  }

  /** @param {Notice} notice a refused letter takes only an unused field */
  reopenRefused({ kind, id }) {
    if (kind !== "refused" && kind !== "unqueued") return;
    if (id === this.#justSent && !this.#editor?.read().hasCursor) this.#editor?.openLetter(id);
    else this.update();
  }

  /** @param {Notice} notice nothing on screen changes with a letter's id */
  followNewId({ id, newId }) {
    if (!newId || !this.#shown || this.#editor?.read().letterId !== id) return;
    this.#shown = { ...this.#shown, id: newId };
    this.update(newId);
  }

  /**
   * @param {Editor} editor
   * @param {string} wanted
   */
  #show(editor, wanted) {
    const before = this.#shown;
    const previous = editor.read().letterId ? before : null;
    const letter = this.#choose(editor, this.#store.get(wanted));
    const isOther = letter?.id !== previous?.id;
    this.#shown = letter;
    if (letter) {
      if (isOther) this.#getSession(letter.id).isPutAside = false;
      if (isOther && previous?.id !== this.#justSent) this.#justSent = "";
      if (isAnswer(letter)) this.#lastAnswers.set(letter.content.conversation, letter.id);
      editor.draw(letter, previous);
      this.#shown = this.#store.get(letter.id) ?? letter; // with its defaults
    } else if (before) editor.close();
    const isChosen = isOther && wanted === letter?.id;
    if (!previous || isChosen) return;
    if (isOther) this.#onLeft(editor, previous);
    if (this.#shown && isRedirected(previous, this.#shown)) {
      this.#justSent = ""; // the field only seems unused now
      editor.release();
    }
  }

  /**
   * @param {Editor} editor
   * @param {Letter | null} wanted
   */
  #choose(editor, wanted) {
    const { conversation, letterId, isMail, hasContent } = editor.read();
    const current = wanted && this.isEditable(wanted) ? wanted : null;
    if (current && !isAnswer(current)) return current;
    if (conversation === null) return null;
    if (current && (current.status !== "blank" || this.#getSession(current.id).isTouched))
      return current;
    if (!letterId && hasContent) return isMail ? editor.takeFromChat() : null;
    return this.#findAnswer(conversation, isMail) ?? (isMail ? editor.beginAnswer() : null);
  }

  /**
   * @param {string} conversation
   * @param {boolean} mayBeBlank
   */
  #findAnswer(conversation, mayBeBlank) {
    const known = this.#store.get(this.#lastAnswers.get(conversation) ?? "");
    const last =
      known?.content.conversation === conversation && this.isEditable(known) ? known : null;
    if (last && (last.status !== "blank" || this.#getSession(last.id).uploads.length > 0))
      return last;
    const drafts = this.#listEditable(conversation).filter(isAnswer);
    const offered = drafts.filter(({ id }) => !this.#getSession(id).isPutAside);
    const own = offered.filter(({ content }) => !content.program);
    return own.at(-1) ?? offered.at(-1) ?? (mayBeBlank ? last : null);
  }

  /** A conversation opens with its unfinished forward, unless it has another draft. */
  #resumeForward() {
    if (!this.#editor || !this.#isOpening || this.isUpdating) return;
    if (this.#store.resource.state !== "loaded") return;
    this.#isOpening = false;
    const { conversation, hasContent, isNote } = this.#editor.read();
    if (conversation === null || hasContent || isNote) return;
    const drafts = this.#listEditable(conversation).filter(isDraft);
    if (drafts.length === 1 && drafts[0].content.kind === "forward") this.update(drafts[0].id);
  }

  /**
   * @param {Editor} editor
   * @param {Letter} letter one that was sent, discarded or put aside
   */
  #onLeft(editor, letter) {
    const current = this.#store.get(letter.id);
    const hasUndoFailed = letter.status === "undoing" && !(current && this.isLeaving(current));
    if (editor.read().conversation !== null && (!isAnswer(letter) || hasUndoFailed)) {
      const isPutAside = current !== null && this.isEditable(current);
      if (isPutAside) editor.focus();
      else editor.release();
    }
    editor.onLeft(letter);
  }

  /** @param {string | null} conversation */
  #listEditable(conversation) {
    return this.#store
      .list()
      .filter((one) => one.content.conversation === conversation && this.isEditable(one));
  }
}

/** @param {Letter} letter */
function isAnswer({ content }) {
  return content.kind === "answer";
}

/**
 * Return whether an answer has another address, although the agent has not picked another mail.
 * @param {Letter} before
 * @param {Letter} after
 */
function isRedirected(before, after) {
  if (!isAnswer(before) || !before.content.to || !after.content.to) return false;
  const isPicked = before.id === after.id && before.content.replyTo !== after.content.replyTo;
  return !isPicked && before.content.to !== after.content.to;
}
