/**
 * The message input and its send button.
 *
 * The input is cleared only after the message is queued and displayed. Until then it is a draft.
 */

import { setText } from "../ui/dom.js";
import { hasTouchKeyboard, isToSend, meaningOfEnter, watchEnter } from "../ui/enter-key.js";
import { watchComposition } from "../ui/ime.js";
import { MESSAGE_BYTES, bytesOf } from "./limits.js";
import { wellFormed } from "../net/protocol.js";
import { say, watchLanguage } from "../i18n.js";

const NEAR_LIMIT = 0.9; // show the remaining bytes above this fraction of the limit

export class Composer {
  #form;
  #field;
  #button;
  #left;
  #problem;
  #files;
  #onSend;
  #onDraft;
  #grow;

  /**
   * @param {object} parts
   * @param {HTMLFormElement} parts.form
   * @param {HTMLTextAreaElement} parts.field
   * @param {HTMLElement} parts.left shows the remaining bytes
   * @param {HTMLElement} parts.problem shows an error if the text is too long
   * @param {() => File[]} parts.files returns the files to attach
   * @param {(text: string, files: File[]) => boolean} parts.onSend returns whether the message was
   *   queued and displayed
   * @param {(text: string) => void} parts.onDraft called when the text changes
   */
  constructor({ form, field, left, problem, files, onSend, onDraft }) {
    this.#form = form;
    this.#field = field;
    this.#button = /** @type {HTMLButtonElement} */ (form.querySelector("[type=submit]"));
    this.#left = left;
    this.#problem = problem;
    this.#files = files;
    this.#onSend = onSend;
    this.#onDraft = onDraft;
    this.#grow = growing(field);
    field.addEventListener("input", () => this.#changed());
    const isComposing = watchComposition(field);
    field.addEventListener("keydown", (event) => {
      if (!isToSend(event) || isComposing(event)) return;
      event.preventDefault();
      this.#send();
    });
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#send();
      field.focus();
    });
    this.#labelEnter();
    watchEnter(() => this.#labelEnter());
    watchLanguage(() => this.#measure());
  }

  /** The current input. */
  get text() {
    return this.#field.value;
  }

  set text(text) {
    this.#field.value = text;
    this.#measure();
  }

  /**
   * Prepend the text of an unsent message to the current input.
   * @param {string} text
   */
  putBack(text) {
    this.text = [text, this.text].filter(Boolean).join("\n");
    this.#onDraft(this.text);
    this.#field.focus();
  }

  /**
   * Replace the current input and focus it.
   * @param {string} text
   */
  put(text) {
    this.text = text;
    this.#onDraft(text);
    this.#field.focus();
  }

  /** @param {boolean} shown */
  show(shown) {
    this.#form.hidden = !shown;
  }

  /** Focus the input, unless an on-screen keyboard would cover the conversation. */
  focus() {
    if (!hasTouchKeyboard()) this.#field.focus();
  }

  /** Update the composer after files were added or removed. */
  filesChanged() {
    this.#offerToSend();
    if (this.#files().length > 0) this.focus();
  }

  get #hasSomething() {
    return this.text.trim() !== "" || this.#files().length > 0;
  }

  /** Enable the button only while there is something to send. */
  #offerToSend() {
    this.#button.disabled = !this.#hasSomething;
  }

  #changed() {
    this.#measure();
    this.#onDraft(this.text);
  }

  #measure() {
    this.#offerToSend();
    this.#grow();
    const left = MESSAGE_BYTES - bytesOf(this.text.trimEnd());
    const isNear = left < (1 - NEAR_LIMIT) * MESSAGE_BYTES;
    setText(this.#left, isNear ? leftWords(left) : "");
    // The error text is constant, so that it is announced once rather than on every keystroke.
    setText(this.#problem, left < 0 ? say("composer.too_long", { most: MESSAGE_BYTES }) : "");
  }

  #send() {
    const text = wellFormed(this.text).trimEnd();
    if (!this.#hasSomething || bytesOf(text) > MESSAGE_BYTES) return;
    if (this.#onSend(text, this.#files())) this.text = "";
  }

  /** Label the Enter key of on-screen keyboards. */
  #labelEnter() {
    this.#field.enterKeyHint = meaningOfEnter() === "send" ? "send" : "enter";
  }
}

/** @param {number} left bytes; negative if over the limit */
function leftWords(left) {
  if (left < 0) return say("composer.too_many", { count: -left });
  return say("composer.left", { count: left });
}

/**
 * Resize a textarea to fit its text in browsers without `field-sizing`.
 * @param {HTMLTextAreaElement} field
 * @returns {() => void} to be called when the text has changed
 */
function growing(field) {
  if (CSS.supports("field-sizing", "content")) return () => {};
  return () => {
    field.style.height = "0";
    const borders = field.offsetHeight - field.clientHeight;
    field.style.height = `${field.scrollHeight + borders}px`;
  };
}
