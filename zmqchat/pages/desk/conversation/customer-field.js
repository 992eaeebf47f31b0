/** Edits a value of the customer panel in place. */

import { describeError } from "../../net/failures.js";
import { Refused, rethrowUnexpected } from "../../client/rest.js";
import { make, setText } from "../../ui/dom.js";
import { hasTouchKeyboard } from "../../ui/enter-key.js";
import { t } from "../../ui/i18n.js";
import { watchComposition } from "../../ui/ime.js";
import { showError } from "../../ui/toasts.js";
import { isSaving, whileSaving } from "../../ui/readiness.js";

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
 * Show a form in place of a row. Enter saves, and Escape cancels; touch screens get buttons.
 * @param {object} options
 * @param {HTMLElement} options.row
 * @param {HTMLElement} options.button gets the focus afterwards
 * @param {string} options.label
 * @param {string} options.hint the tooltip of the input
 * @param {Partial<HTMLInputElement>} options.properties those of the input, with its value
 * @param {boolean} [options.canRemove] adds a button that saves ""
 * @param {string} options.seen the stored value that the edit replaces
 * @param {(value: string, seen: string) => Promise<void>} options.save
 * @returns {() => void} closes the form
 */
export function openField({ row, button, label, hint, properties, canRemove = false, seen, save }) {
  const input = Object.assign(make("input"), { autocomplete: "off", spellcheck: false, title: hint }, properties);
  let original = input.value;
  const problem = make("p", "problem");
  const [cancel, remove] = [t("message.cancel"), t("customer.remove_email")].map((text) =>
    Object.assign(make("button", "quiet", text), { type: "button" }),
  );
  const buttons = hasTouchKeyboard()
    ? make("div", "", make("button", "", t("edit.save")), cancel)
    : make("div", "", make("small", "", t("customer.edit_keys")));
  remove.classList.add("customer-remove");
  if (canRemove) buttons.append(remove);
  const form = make("form", "customer-field", input, problem, buttons);
  form.noValidate = true; // the node validates, and accepts more addresses than browsers do
  input.setAttribute("aria-label", label);
  problem.setAttribute("role", "alert");

  const isComposing = watchComposition(input);
  form.addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || isComposing(event)) return;
    event.stopPropagation();
    close();
  });
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    submit(input.value.trim());
  });
  cancel.addEventListener("click", close);
  remove.addEventListener("click", () => submit(""));
  row.after(form);
  row.hidden = true;
  input.focus();
  input.select();
  return close;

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
      close();
    } catch (error) {
      rethrowUnexpected(error);
      const newer = getNewerValue(error);
      if (newer !== undefined) {
        // The error shows it, so the next save may replace it.
        seen = newer;
        original = newer;
      }
      const isInvalid = error instanceof Refused && error.code === "bad_argument";
      const text = isInvalid && input.inputMode === "email" ? t("customer.bad_email") : describeEditError(error);
      if (form.isConnected) setText(problem, text);
      else showError(text);
    }
  }
}
