/**
 * Decides which draft the desk's one message field edits, and when the field loses the focus. It
 * edits either a letter (an e-mail: an answer, a forward or a new one) or the chat's draft.
 * `#selectLetter` has the order of precedence. The `Editor` does all DOM work.
 *
 * Only the agent chooses the recipient. If it changes in any other way, the field is released
 * (blurred), so that further keystrokes cannot reach the wrong person. "Send and done" from one
 * e-mail to the next counts as a choice. For example:
 *
 *   event                                  the field edits      focus
 *   the agent opens Ann's e-mail           an answer to Ann     yes
 *   the agent starts a forward             the forward          yes
 *   the agent sends it                     the answer to Ann    no: a postscript would go to Ann
 *   the agent clicks into the field        the answer to Ann    yes
 *   "Send and done" opens Bob's e-mail     an answer to Bob     yes: Enter sends no e-mail
 *   "Send and done" opens Cem's live chat  the chat's draft     no: Enter would send at once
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
 * @property {() => Letter} beginAnswer creates a blank answer
 * @property {() => Letter} takeFromChat turns the chat's draft into an answer
 * @property {(letter: Letter, previous: Letter | null) => void} draw
 * @property {() => void} close returns the field to the chat
 * @property {(id: string) => void} openLetter goes to its conversation, and focuses it
 * @property {() => void} focus
 * @property {() => void} release takes the cursor out of the field
 * @property {(letter: Letter) => void} onLeft called when a letter was sent, discarded or put aside
 * @property {(error: unknown) => void} onBroken
 */

import { isDraft } from "./store.js";

export class Field {
  /** Prevents re-entry: drawing fills in defaults, so the store asks for another update. */
  isUpdating = false;
  #store;
  #getSession;
  /** @type {Editor | null} none on a read-only desk */
  #editor = null;
  /** @type {Letter | null} as it was last drawn */
  #shown = null;
  /** @type {Map<string | null, string>} the answer that was last shown, by conversation */
  #lastAnswers = new Map();
  #justSentId = ""; // the id of the last forward or new e-mail, until the agent does something else
  #mayResumeForward = false; // from opening until the drafts load, or the agent does something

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

  /**
   * Return whether a letter is a draft, or is becoming one through Undo, and no Send is pending.
   * @param {Letter} letter
   */
  isEditable(letter) {
    const isOpen = isDraft(letter) || letter.status === "undoing";
    return isOpen && !this.#getSession(letter.id).isPreparing;
  }

  /**
   * Return whether a letter is being sent, or its Send waits for uploads.
   * @param {Letter} letter
   */
  isLeaving({ id, status }) {
    return status === "sending" || this.#getSession(id).isPreparing;
  }

  /**
   * Select the letter for the field, and draw it.
   * @param {string} [wanted] the letter to show; by default the open one, and "" for the answer
   */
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

  /** Start over in a newly opened conversation, and show its unfinished forward, if any. */
  onOpened() {
    this.#justSentId = "";
    this.#mayResumeForward = true;
    this.#resumeForward();
  }

  /** Stop a forward that loads late from taking the field. Called for any key or button. */
  onPressed() {
    this.#mayResumeForward = false;
  }

  /** Stop a refused letter from taking the field. Called for input in any field. */
  onTyped() {
    this.#justSentId = "";
  }

  /**
   * Prepare for a Send. For an answer, put the conversation's other answers aside, so that none
   * follows it into the field. Remember any other letter for `reopenRefused`.
   * @param {Letter} letter
   */
  onSend({ id, content }) {
    if (content.kind !== "answer") {
      this.#justSentId = id;
      return;
    }
    for (const other of this.#listEditable(content.conversation).filter(isAnswer))
      this.#getSession(other.id).isPutAside = other.id !== id;
  }

  /**
   * Open the next conversation after "Send and done", and release the field, since the agent may
   * still type a postscript. From one e-mail to the next the focus stays: Enter sends nothing there.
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

  /** Update the field, and release it if a forward that has loaded late takes it. */
  onStoreChanged() {
    this.update();
    const before = this.#shown;
    this.#resumeForward();
    if (this.#shown?.id !== before?.id) this.#editor?.release();
  }

  /**
   * Reopen a forward or new e-mail whose Send has failed, unless the agent has moved on or any field
   * has the focus. A refused answer returns through the ordinary selection.
   * @param {Notice} notice
   */
  reopenRefused({ kind, id }) {
    if (kind !== "refused" && kind !== "unqueued") return;
    if (id === this.#justSentId && !this.#editor?.read().hasCursor) this.#editor?.openLetter(id);
    else this.update();
  }

  /**
   * Keep showing the open letter, with the same focus, when the store gives it a new id.
   * @param {Notice} notice
   */
  followNewId({ id, newId }) {
    if (!newId || !this.#shown || this.#editor?.read().letterId !== id) return;
    this.#shown = { ...this.#shown, id: newId };
    this.update(newId);
  }

  /**
   * Draw the selected letter, or return the field to the chat. Then adjust the focus, unless the
   * agent has asked for this letter.
   * @param {Editor} editor
   * @param {string} wanted
   */
  #show(editor, wanted) {
    const before = this.#shown;
    const previous = editor.read().letterId ? before : null;
    const letter = this.#selectLetter(editor, this.#store.get(wanted));
    const hasSwitched = letter?.id !== previous?.id;
    this.#shown = letter;
    if (letter) {
      if (hasSwitched) this.#getSession(letter.id).isPutAside = false;
      if (hasSwitched && previous?.id !== this.#justSentId) this.#justSentId = "";
      if (isAnswer(letter)) this.#lastAnswers.set(letter.content.conversation, letter.id);
      editor.draw(letter, previous);
      this.#shown = this.#store.get(letter.id) ?? letter; // with its defaults
    } else if (before) editor.close();
    const isChosen = hasSwitched && wanted === letter?.id;
    if (!previous || isChosen) return;
    if (hasSwitched) this.#onLeft(editor, previous);
    if (this.#shown && hasRecipientChanged(previous, this.#shown)) {
      this.#justSentId = ""; // the agent may still be typing, so the blur is no sign of idleness
      editor.release();
    }
  }

  /**
   * Return the letter to edit, or null for the chat's draft. The first that applies wins:
   * 1. the wanted letter, if it is editable and not a blank, untouched answer;
   * 2. the chat's draft, if it has content; in an e-mail conversation it becomes an answer;
   * 3. an existing answer of the conversation;
   * 4. a new answer in an e-mail conversation, and the chat's draft in any other.
   * @param {Editor} editor
   * @param {Letter | null} wanted
   */
  #selectLetter(editor, wanted) {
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
   * Return the answer to continue: the last shown one if it has content, or else a draft that is not
   * put aside (the agent's before a program's), or else the last shown blank one.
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

  /** Show a newly opened conversation's unfinished forward, if that is its only draft. */
  #resumeForward() {
    if (!this.#editor || !this.#mayResumeForward || this.isUpdating) return;
    if (this.#store.resource.state !== "loaded") return;
    this.#mayResumeForward = false;
    const { conversation, hasContent, isNote } = this.#editor.read();
    if (conversation === null || hasContent || isNote) return;
    const drafts = this.#listEditable(conversation).filter(isDraft);
    if (drafts.length === 1 && drafts[0].content.kind === "forward") this.update(drafts[0].id);
  }

  /**
   * Adjust the focus after a letter has left the field. After a forward, a new e-mail or a failed
   * Undo, release the field, unless the agent has only put the letter aside.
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
function hasRecipientChanged(before, after) {
  if (!isAnswer(before) || !before.content.to || !after.content.to) return false;
  const isPicked = before.id === after.id && before.content.replyTo !== after.content.replyTo;
  return !isPicked && before.content.to !== after.content.to;
}
