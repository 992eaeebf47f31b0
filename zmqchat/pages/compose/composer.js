/**
 * The message input and its send button.
 *
 * The input is cleared only after the message is queued and displayed. Until then, the text is a
 * draft.
 *
 * @typedef {{id: string, hasContent: boolean, send: () => unknown, save: () => void, addFiles: (files: File[]) => void}} Letter
 */

import { applyFieldDirection } from "../ui/direction.js";
import { getEnterAction, hasTouchKeyboard, isSendKey, watchEnterAction } from "../ui/enter-key.js";
import { MAX_MESSAGE_BYTES, byteLength, checkLength } from "./limits.js";
import { toWellFormed } from "../client/protocol.js";
import { watchLanguage } from "../ui/i18n.js";

export class Composer {
  /** Lets the desk page block sending, and observe changes to the text and the files. */
  hooks = { maySend: () => true, onChanged: () => {} };
  /** @type {Letter | null} set while the box shows a letter, whose editor gets all input */
  letter = null;
  /** After a script error in the editor, the screen may show other recipients than a send would use. */
  isBroken = false;
  /** @type {import("./drafts.js").Origin | undefined} saved with the text, until that is empty */
  origin;
  /**
   * A model's text that the user has deleted. Kept until a send or a change of conversation.
   * @type {{text: string, origin: import("./drafts.js").Origin} | undefined}
   */
  dropped;
  #previousText = "";
  #form;
  #field;
  #button;
  #byteCounter;
  #errorLabel;
  #getFiles;
  #onSend;
  #onDraft;
  #resize;

  /**
   * @param {object} options
   * @param {HTMLFormElement} options.form
   * @param {HTMLTextAreaElement} options.field
   * @param {HTMLElement} options.byteCounter shows the remaining bytes
   * @param {HTMLElement} options.errorLabel shows an error if the text is too long
   * @param {() => File[]} options.files returns the files to attach
   * @param {(text: string, files: File[]) => boolean} options.onSend returns whether the message
   *   was queued and displayed
   * @param {(text: string) => void} options.onDraft called when the text changes
   */
  constructor({ form, field, byteCounter, errorLabel, files, onSend, onDraft }) {
    this.#form = form;
    this.#field = field;
    this.#button = /** @type {HTMLButtonElement} */ (form.querySelector("[type=submit]"));
    this.#byteCounter = byteCounter;
    this.#errorLabel = errorLabel;
    this.#getFiles = files;
    this.#onSend = onSend;
    this.#onDraft = onDraft;
    this.#resize = autoGrow(field);
    field.addEventListener("input", (event) => this.#onInput(/** @type {InputEvent} */ (event)));
    field.addEventListener("keydown", (event) => {
      if (!isSendKey(event)) return;
      if (this.letter && !event.ctrlKey && !event.metaKey) return;
      event.preventDefault();
      if (!event.repeat) this.send();
    });
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.send();
      if (!this.letter) field.focus();
      else if (document.activeElement === this.#button) this.focus();
    });
    this.#updateEnterKeyHint();
    watchEnterAction(() => this.#updateEnterKeyHint());
    watchLanguage(() => this.#refresh());
  }

  /** The current input. */
  get text() {
    return this.#field.value;
  }

  set text(text) {
    this.dropped = undefined;
    this.#field.value = text;
    this.#refresh();
  }

  /**
   * Prepend the text of an unsent message to the current input.
   * @param {string} text
   */
  prepend(text) {
    this.replaceText([text, this.text].filter(Boolean).join("\n"));
  }

  /**
   * Replace the current input and focus it.
   * @param {string} text
   */
  replaceText(text) {
    if (text === "") this.dropped = undefined;
    this.#field.value = text;
    this.#refresh();
    this.save();
    this.#field.focus();
  }

  /** Pass the text to the letter or the chat. */
  save() {
    if (this.letter) this.letter.save();
    else this.#onDraft(this.text);
  }

  /**
   * @param {Letter | null} letter null for the chat
   * @param {{text: string, origin?: import("./drafts.js").Origin}} [draft] replaces the text in the same step
   */
  setLetter(letter, draft) {
    const hasChanged = letter?.hasContent !== this.letter?.hasContent;
    this.letter = letter;
    this.#updateEnterKeyHint();
    if (draft) {
      this.origin = draft.origin;
      this.text = draft.text;
    } else if (hasChanged) this.#updateButton();
  }

  /** @param {boolean} isVisible */
  setVisible(isVisible) {
    this.#form.hidden = !isVisible;
  }

  /** Focus the input, unless an on-screen keyboard would cover the conversation. */
  focus() {
    if (!hasTouchKeyboard()) this.#field.focus();
  }

  /** Update the composer after files were added or removed. */
  onFilesChanged() {
    this.#updateButton();
    if (this.hasFiles) this.focus();
  }

  get files() {
    return this.letter ? [] : this.#getFiles();
  }

  get hasFiles() {
    return this.files.length > 0;
  }

  get hasContent() {
    return this.text.trim() !== "" || this.hasFiles || Boolean(this.letter?.hasContent);
  }

  /** Enable the button only while there is something to send. */
  #updateButton() {
    this.#button.disabled = !this.hasContent;
    this.hooks.onChanged();
  }

  /** @param {InputEvent} event */
  #onInput({ inputType }) {
    const { text, origin, dropped } = this;
    if (origin && text.trim() === "") this.dropped = { text: this.#previousText.trim(), origin };
    else if (dropped && text.includes(dropped.text)) {
      // Backspace drops a single character last, which any pasted text may contain.
      const isPasted = inputType === "insertFromPaste" && dropped.text.length > 1;
      if (isPasted || inputType === "historyUndo") this.origin ??= dropped.origin;
    }
    this.#refresh();
    this.save();
  }

  #refresh() {
    this.#previousText = this.text;
    if (this.text.trim() === "") this.origin = undefined;
    this.#updateButton();
    applyFieldDirection(this.#field);
    this.#resize();
    checkLength(this.text.trimEnd(), MAX_MESSAGE_BYTES, this.#byteCounter, this.#errorLabel);
  }

  /** @returns {boolean} whether the message was queued */
  send() {
    const text = toWellFormed(this.text).trimEnd();
    if (!this.hasContent || byteLength(text) > MAX_MESSAGE_BYTES) return false;
    this.letter?.send();
    if (this.letter || !this.hooks.maySend() || !this.#onSend(text, this.#getFiles())) return false;
    this.text = "";
    return true;
  }

  /** Label the Enter key of on-screen keyboards. */
  #updateEnterKeyHint() {
    this.#field.enterKeyHint = getEnterAction() === "send" && !this.letter ? "send" : "enter";
  }
}

/**
 * Resize a textarea to fit its text in browsers without `field-sizing`.
 * @param {HTMLTextAreaElement} field
 * @returns {() => void} to be called when the text has changed
 */
function autoGrow(field) {
  if (CSS.supports("field-sizing", "content")) return () => {};
  return () => {
    const top = field.parentElement?.scrollTop; // a long e-mail scrolls in its parent
    field.style.height = "0";
    const borders = field.offsetHeight - field.clientHeight;
    field.style.height = `${field.scrollHeight + borders}px`;
    if (top) field.parentElement?.scrollTo({ top });
  };
}
