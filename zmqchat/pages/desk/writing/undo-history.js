/**
 * Keeps Ctrl+Z from bringing one draft's text into the next, which uses the same fields.
 *
 * WebKit keeps a field's history whatever happens to the field. So an undo or redo is also
 * reverted if it leads to a text that the draft has never had.
 *
 * @typedef {HTMLInputElement | HTMLTextAreaElement} Field
 */

// An edit by `execCommand` has no "beforeinput", but follows one of the other events.
const BEFORE_EDIT = ["beforeinput", "keydown", "click", "paste"];

export class UndoHistory {
  #fields;
  /** @type {Set<Field>} */
  #edited = new Set();
  /** @type {Map<Field, string>} */
  #lastTexts = new Map();
  /** @type {Set<number>} of the texts that this draft has had */
  #hashes = new Set();

  /** @param {HTMLElement} form */
  constructor(form) {
    this.#fields = /** @type {Field[]} */ ([
      ...form.querySelectorAll("textarea,input:not([type])"),
    ]);
    for (const type of BEFORE_EDIT) form.addEventListener(type, () => this.#record(), true);
    form.addEventListener("input", (event) => this.#onInput(event), true);
  }

  /** Call this once the fields show another draft. */
  clear() {
    const edited = [...this.#edited];
    this.#edited.clear();
    this.#lastTexts.clear();
    this.#hashes.clear();
    for (const field of edited) renew(field);
  }

  #record() {
    for (const field of this.#fields) {
      if (this.#lastTexts.get(field) === field.value) continue;
      this.#lastTexts.set(field, field.value);
      this.#hashes.add(hash(field));
    }
  }

  /** @param {Event} event */
  #onInput(event) {
    const field = this.#fields.find((one) => one === event.target);
    if (!field) return;
    const isFromHistory = event instanceof InputEvent && event.inputType.startsWith("history");
    if (isFromHistory && !this.#hashes.has(hash(field))) {
      field.value = this.#lastTexts.get(field) ?? "";
      event.stopPropagation();
    }
    this.#edited.add(field);
    this.#record();
  }
}

/** @param {Field} field */
function hash({ id, value }) {
  let sum = 0;
  for (const character of id + value) sum = (sum * 31 + (character.codePointAt(0) ?? 0)) | 0;
  return sum;
}

/** @param {Field} field */
function renew(field) {
  const { value } = field;
  const hasFocus = document.activeElement === field;
  // Firefox drops a field's history when a script changes its value.
  field.value = `${value} `;
  field.value = value;
  // Chromium drops it when the field leaves the document.
  field.parentNode?.insertBefore(field, field.nextSibling);
  if (hasFocus) field.focus({ preventScroll: true });
}
