/** Offers the formats while text is selected in the answer field. */

import { findBlank } from "../../shell/replies/reply-text.js";
import { watchSelection } from "../../shell/writing/field-edits.js";
import { makeFormatButtons } from "../../shell/writing/formats.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

/** @param {HTMLTextAreaElement} field */
export function activateFormatBar(field) {
  const bar = make("div", "format-bar", ...makeFormatButtons(field));
  bar.classList.add("for-answer");
  bar.hidden = true;
  bar.setAttribute("role", "group");
  bar.setAttribute("aria-label", t("format.label"));
  bar.dataset.i18nLabel = "format.label";
  field.after(bar); // Tab leads from the selection to the buttons
  const update = (/** @type {EventTarget | null} */ focused) => {
    const hasFocus = focused === field || (focused instanceof Node && bar.contains(focused));
    const selected = field.value.slice(field.selectionStart, field.selectionEnd);
    const { start, end } = findBlank(selected) ?? { start: 0, end: 0 };
    bar.hidden = !hasFocus || end - start === selected.length; // nothing or only a blank is selected
  };
  watchSelection(field, () => update(document.activeElement));
  for (const element of [field, bar]) {
    element.addEventListener("focusout", (event) => update(/** @type {FocusEvent} */ (event).relatedTarget));
  }
  bar.addEventListener("mousedown", (event) => event.preventDefault()); // keep the selection
  bar.addEventListener("keydown", (event) => {
    if (event.key !== "Escape") return;
    event.stopPropagation();
    field.focus();
  });
}
