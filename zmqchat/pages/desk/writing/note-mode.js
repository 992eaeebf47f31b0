/**
 * Switches the composer between answer mode and note mode. Each mode has its own field and draft,
 * so that switching never sends a note to the customer.
 */

import { byId } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";
import { noteChanged } from "../state/signals.js";

export class NoteMode {
  isOn = false;
  #button = byId("note-mode", HTMLButtonElement);
  #field = byId("note-text", HTMLTextAreaElement);

  constructor() {
    this.#button.addEventListener("click", () => this.switchTo(!this.isOn));
    this.#field.addEventListener("keydown", (event) => {
      if (event.key !== "Escape") return;
      event.preventDefault();
      this.switchTo(false);
    });
    // A picture pasted into a note must not be attached to the answer.
    this.#field.addEventListener("paste", (event) => event.stopPropagation());
    this.#field.addEventListener("input", () => noteChanged.emit());
    watchLanguage(() => this.show(this.isOn));
  }

  /**
   * Show a mode and focus its field.
   * @param {boolean} isOn
   */
  switchTo(isOn) {
    this.show(isOn);
    (isOn ? this.#field : byId("text", HTMLElement)).focus();
  }

  /** @param {boolean} isOn */
  show(isOn) {
    this.isOn = isOn;
    const hasDraft = !isOn && this.#field.value.trim() !== "";
    byId("composer", HTMLElement).classList.toggle("is-note", isOn);
    for (const id of ["attach", "replies-open", "send-later"]) {
      byId(id, HTMLButtonElement).disabled = isOn;
    }
    for (const id of ["send-done", "send-snooze"]) byId(id, HTMLElement).hidden = isOn;
    for (const button of [this.#button, byId("tools-more", HTMLElement)]) {
      button.classList.toggle("has-draft", hasDraft);
    }
    this.#button.setAttribute("aria-pressed", String(isOn));
    this.#button.setAttribute("aria-label", t(hasDraft ? "note.mode_draft" : "note.mode"));
    noteChanged.emit();
  }
}
