/**
 * The box in which a message is written, and the button that sends it.
 *
 * The text leaves the box only when the page has taken it and shows it as a message. Until then it
 * is a draft.
 */

import { setText } from "../ui/dom.js";
import { hasTouchKeyboard, isToSend, meaningOfEnter, watchEnter } from "../ui/enter-key.js";
import { watchComposition } from "../ui/ime.js";
import { MESSAGE_BYTES, bytesOf } from "./limits.js";
import { wellFormed } from "../net/protocol.js";
import { say, watchLanguage } from "../i18n.js";

const NEAR_LIMIT = 0.9; // from here on the page tells how many bytes are left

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
   * @param {HTMLElement} parts.left where it is told how much may still be written
   * @param {HTMLElement} parts.problem where a text that is too long is complained about
   * @param {() => File[]} parts.files that are to go with the text
   * @param {(text: string, files: File[]) => boolean} parts.onSend whether it was taken, and is
   *   shown
   * @param {(text: string) => void} parts.onDraft what stands in the box has changed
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

  /** What stands in the box. */
  get text() {
    return this.#field.value;
  }

  set text(text) {
    this.#field.value = text;
    this.#measure();
  }

  /**
   * Put a text back that could not be sent, before what stands in the box already.
   * @param {string} text
   */
  putBack(text) {
    this.text = [text, this.text].filter(Boolean).join("\n");
    this.#onDraft(this.text);
    this.#field.focus();
  }

  /**
   * Let the person go on with a text in place of what stands in the box.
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

  /** Be ready for typing, but open no keyboard over what is to be read. */
  focus() {
    if (!hasTouchKeyboard()) this.#field.focus();
  }

  /** Files have come, or went. */
  filesChanged() {
    this.#offerToSend();
    if (this.#files().length > 0) this.focus();
  }

  get #hasSomething() {
    return this.text.trim() !== "" || this.#files().length > 0;
  }

  /** There is a button to press only while there is something to send. */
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
    // It is told once, and not again with each letter.
    setText(this.#problem, left < 0 ? say("composer.too_long", { most: MESSAGE_BYTES }) : "");
  }

  #send() {
    const text = wellFormed(this.text).trimEnd();
    if (!this.#hasSomething || bytesOf(text) > MESSAGE_BYTES) return;
    if (this.#onSend(text, this.#files())) this.text = "";
  }

  /** What a keyboard on the screen writes on its Enter. */
  #labelEnter() {
    this.#field.enterKeyHint = meaningOfEnter() === "send" ? "send" : "enter";
  }
}

/** @param {number} left bytes, less than none if there are too many */
function leftWords(left) {
  if (left < 0) return say("composer.too_many", { count: -left });
  return say("composer.left", { count: left });
}

/**
 * Let a box grow with its text, in browsers that do not do so by themselves.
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
