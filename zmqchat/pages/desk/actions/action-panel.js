/**
 * The common part of the "Assign", "Snooze" and "Send later" panels. A panel stays open until its
 * request has succeeded, so that nothing typed is lost.
 *
 * @typedef {{act: string, msg: string, to?: string, team?: string,
 *   until?: string | null}} ActionFields The field `act` names the action, such as "snooze".
 * @typedef {(fields: ActionFields) => Promise<unknown>} SubmitAction throws if the request fails
 */

import { make, setText } from "../../ui/dom.js";
import { hasTouchKeyboard } from "../../ui/enter-key.js";
import { Popover } from "../../ui/popover.js";
import { showError } from "../../ui/toasts.js";
import { describeActionError } from "./action-result.js";
import { getPanelDrafts } from "./panel-drafts.js";
import { isSaving, whileSaving } from "../../ui/readiness.js";

/** @template Fields */
export class ActionPanel {
  button = make("button");
  hint = make("span");
  #errorLabel = make("p", "problem");
  #popover;
  #getFields;
  #submit;
  #forgetDraft = () => {};

  /**
   * @param {object} options
   * @param {string} options.id
   * @param {string} options.title
   * @param {HTMLElement} options.anchor
   * @param {HTMLElement[]} options.content
   * @param {HTMLElement} options.focus
   * @param {string} [options.hint]
   * @param {() => Fields | null} options.getFields returns null if the input is incomplete
   * @param {(fields: Fields) => Promise<unknown>} options.submit throws if the request fails
   */
  constructor({ content, hint = "", getFields, submit, ...options }) {
    this.#getFields = getFields;
    this.#submit = submit;
    this.#errorLabel.setAttribute("role", "alert");
    Object.assign(this.hint, { id: `${options.id}-hint`, textContent: hint });
    const footer = make("div", "popover-foot", this.hint, this.button);
    this.#popover = new Popover({
      ...options,
      className: "action-panel",
      content: [...content, this.#errorLabel, footer],
      focus: hasTouchKeyboard() ? undefined : options.focus, // a keyboard would cover the options
    });
    const { element } = this.#popover;
    element.setAttribute("aria-describedby", this.hint.id);
    this.button.addEventListener("click", () => this.send());
    element.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" || event.shiftKey) return;
      if (event.target instanceof HTMLButtonElement) return;
      event.preventDefault();
      if (!event.repeat) this.send();
    });
  }

  /**
   * Preserve a field's text if the panel is closed without sending, or the page reloads.
   * @param {"assign" | "snooze"} panel
   * @param {string} conversation
   * @param {HTMLInputElement | HTMLTextAreaElement} field
   */
  bindDraft(panel, conversation, field) {
    const drafts = getPanelDrafts(panel);
    const read = () => drafts.get(conversation, () => false);
    const save = () => drafts.save(conversation, field.value);
    this.#forgetDraft = () => {
      if (read() === field.value) drafts.forget(conversation); // a later panel may have another text
    };
    field.value = read() + field.value;
    field.addEventListener("input", save);
    save();
  }

  /** @param {string} text shown in the panel, or in a toast if the panel has closed */
  showError(text) {
    if (this.#popover.element.open) setText(this.#errorLabel, text);
    else showError(text);
  }

  async send() {
    const { element } = this.#popover;
    const fields = isSaving(element) ? null : this.#getFields();
    if (fields === null) return;
    try {
      await whileSaving(element, () => this.#submit(fields), [this.button]);
      this.#forgetDraft();
      this.#popover.close();
    } catch (error) {
      this.showError(describeActionError(error));
    }
  }
}

/**
 * @param {string} label
 * @param {HTMLElement} input
 */
export function makeField(label, input) {
  return make("label", "popover-field", label, input);
}
