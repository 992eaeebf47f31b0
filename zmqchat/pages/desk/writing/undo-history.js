/** Keeps Ctrl+Z from bringing one draft's text into the next, which uses the same fields. */

export class UndoHistory {
  /** @type {Set<HTMLInputElement | HTMLTextAreaElement>} */
  #edited = new Set();

  /** @param {HTMLElement} form */
  constructor(form) {
    form.addEventListener("input", ({ target }) => this.#record(target));
  }

  /** @param {EventTarget | null} field */
  #record(field) {
    const isLine = field instanceof HTMLInputElement && field.type === "text";
    if (isLine || field instanceof HTMLTextAreaElement) this.#edited.add(field);
  }

  /** Call this once the fields show another draft. */
  clear() {
    const fields = [...this.#edited];
    this.#edited.clear();
    for (const field of fields) renew(field);
  }
}

/** @param {HTMLInputElement | HTMLTextAreaElement} field */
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
