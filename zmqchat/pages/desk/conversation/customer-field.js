/** Edits a value of the customer panel in place. */

import { describeError } from "../../net/failures.js";
import { Refused, rethrowUnexpected } from "../../client/rest.js";
import { make, setText } from "../../ui/dom.js";
import { hasTouchKeyboard } from "../../ui/enter-key.js";
import { t } from "../../ui/i18n.js";
import { showError } from "../../ui/toasts.js";
import { isSaving, whileSaving } from "../../ui/readiness.js";
import { showsNodes } from "../../ui/unchanged.js";

/**
 * @param {unknown} error
 * @returns {string | undefined} the value that was stored meanwhile, if that is the error
 */
function getNewerValue(error) {
  return error instanceof Refused && error.code === "setting_conflict" ? error.data.current : undefined;
}

/** @param {unknown} error */
export function describeEditError(error) {
  const newer = getNewerValue(error);
  if (newer === undefined) return describeError(error);
  return newer ? `${t("replies.conflict")} (${newer})` : t("replies.conflict");
}

/**
 * The agent may be selecting text to copy, so unchanged content stays.
 * @param {HTMLElement} container
 * @param {Node[]} nodes
 */
export function replaceIfChanged(container, nodes) {
  if (!showsNodes(container.childNodes, nodes)) container.replaceChildren(...nodes);
}

/**
 * Show a form in place of a row. Enter saves, and Escape cancels. Touch screens get buttons; so
 * does a text of several lines, which Ctrl+Enter saves.
 * @param {object} options
 * @param {HTMLElement} options.row
 * @param {HTMLElement} options.button gets the focus afterwards
 * @param {string} options.label
 * @param {string} options.hint the tooltip of the input
 * @param {Partial<HTMLInputElement>} options.properties those of the input, with its value
 * @param {boolean} [options.canRemove] adds a button that saves ""
 * @param {boolean} [options.isMultiline]
 * @param {boolean} [options.takesFocus]
 * @param {string} [options.invalidText] explains a value that the node rejects
 * @param {(value: string, seen: string) => void} [options.saveDraft] gets "" after a save or a cancel
 * @param {string} options.seen the stored value that the edit replaces
 * @param {(value: string, seen: string) => Promise<void>} options.save
 * @returns {() => void} closes the form
 */
export function openField({ row, button, label, hint, properties, seen, save, ...options }) {
  const { canRemove, isMultiline, takesFocus = true, invalidText, saveDraft } = options;
  const input = Object.assign(make(isMultiline ? "textarea" : "input"), { autocomplete: "off", spellcheck: false, title: hint }, properties);
  let original = saveDraft ? seen : input.value;
  const problem = make("p", "problem");
  const [cancel, remove] = [t("message.cancel"), t("customer.remove_email")].map((text) =>
    Object.assign(make("button", "quiet", text), { type: "button" }),
  );
  const buttons = isMultiline || hasTouchKeyboard()
    ? make("div", "", make("button", "", t("edit.save")), cancel)
    : make("div", "", make("small", "", t("customer.edit_keys")));
  remove.classList.add("customer-remove");
  if (canRemove) buttons.append(remove);
  const form = make("form", "customer-field", input, problem, buttons);
  form.noValidate = true; // the node validates, and accepts more addresses than browsers do
  input.setAttribute("aria-label", label);
  problem.setAttribute("role", "alert");

  form.addEventListener("keydown", (event) => {
    const isSaveKey = isMultiline && event.key === "Enter" && (event.ctrlKey || event.metaKey);
    if (!isSaveKey && event.key !== "Escape") return;
    event.stopPropagation();
    if (isSaveKey) submit(input.value.trim());
    else finish();
  });
  form.addEventListener("input", () => saveDraft?.(input.value, seen));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    submit(input.value.trim());
  });
  cancel.addEventListener("click", finish);
  remove.addEventListener("click", () => submit(""));
  row.after(form);
  row.hidden = true;
  if (takesFocus) input.focus();
  if (!isMultiline) input.select();
  return close;

  function finish() {
    saveDraft?.("", "");
    close();
  }

  function close() {
    if (!form.isConnected) return;
    const hadFocus = form.contains(document.activeElement);
    form.remove();
    row.hidden = false;
    if (hadFocus) button.focus();
  }

  /** @param {string} value */
  async function submit(value) {
    if (isSaving(form)) return;
    setText(problem, "");
    try {
      if (value !== original) await whileSaving(form, () => save(value, seen));
      finish();
    } catch (error) {
      rethrowUnexpected(error);
      const newer = getNewerValue(error);
      if (newer !== undefined) {
        // The error shows it, so the next save may replace it.
        seen = newer;
        original = newer;
      }
      const isInvalid = error instanceof Refused && error.code === "bad_argument";
      const text = isInvalid && invalidText ? invalidText : describeEditError(error);
      if (form.isConnected) setText(problem, text);
      else showError(text);
    }
  }
}
