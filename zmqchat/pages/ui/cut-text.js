/**
 * Reports at the field when `maxlength` cuts a text. Every page with such a field imports this.
 * The browser's own bubble also shows above dialogs, and screen readers announce it.
 */

import { t } from "./i18n.js";
import { isUnfinished } from "./ime.js";

const NEXT_STEPS = ["keydown", "input", "blur"];

document.addEventListener("beforeinput", (event) => {
  const { target: field, data } = event;
  if (!(field instanceof HTMLInputElement || field instanceof HTMLTextAreaElement)) return;
  const most = field.maxLength;
  if (most < 0 || !data || isUnfinished(event)) return;
  const selected = (field.selectionEnd ?? 0) - (field.selectionStart ?? 0);
  if (field.value.length - selected + data.replace(/[\r\n]+$/, "").length <= most) return;
  setTimeout(() => {
    // An e-mail field hides its selection, so check the result. A cut emoji leaves one unit free.
    if (field.value.length < most - 1 || document.activeElement !== field) return;
    field.setCustomValidity(t("field.cut", { most }));
    field.reportValidity();
    const listening = new AbortController();
    const clear = () => {
      field.setCustomValidity(""); // the shortened text can be submitted
      listening.abort();
    };
    for (const type of NEXT_STEPS) field.addEventListener(type, clear, listening);
  });
});
