/** Modal dialogs. */

import { make } from "./dom.js";

/**
 * Add a dialog to the page, show it as a modal, and remove it when it closes.
 * @param {HTMLDialogElement} dialog
 * @returns {Promise<string>} the dialog's return value, once it has closed
 */
export async function openDialog(dialog) {
  document.body.append(dialog);
  dialog.showModal();
  await new Promise((resolve) => dialog.addEventListener("close", resolve));
  dialog.remove();
  return dialog.returnValue;
}

/**
 * Ask for confirmation. Browsers block the native `confirm()` in cross-origin frames.
 * @param {string} text
 * @param {{yes: string, no: string, title?: string, isDestructive?: boolean}} options button
 *   labels, and a heading
 * @returns {Promise<boolean>} whether the user confirmed; Escape cancels
 */
export async function confirmDialog(text, options) {
  return (await chooseDialog(text, options)) === "yes";
}

/**
 * Like `confirmDialog`, with one to three answers.
 * @param {string} text
 * @param {{yes: string, no?: string, other?: string, title?: string, isDestructive?: boolean}} options
 * @returns {Promise<string>} "yes", "no" or "other"; "" for Escape
 */
export function chooseDialog(text, { yes, no = "", other = "", title = "", isDestructive = false }) {
  const cancel = no && makeButton(no, "no", "quiet");
  const confirm = makeButton(yes, "yes", isDestructive ? "destructive" : "");
  const form = make(
    "form",
    "question",
    title && make("h2", "", title),
    make("p", "", text),
    make("div", "answers", cancel, other && makeButton(other, "other", ""), confirm),
  );
  form.method = "dialog";
  const dialog = make("dialog", "", form);
  dialog.setAttribute("aria-label", `${title} ${text}`.trim());
  return openDialog(dialog);
}

/**
 * @param {string} label
 * @param {string} value
 * @param {string} className
 */
function makeButton(label, value, className) {
  const button = make("button", className, label);
  button.value = value;
  return button;
}
