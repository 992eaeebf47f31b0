/** The panel that changes who gets a copy of the next answers. */

import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { ActionPanel, makeField } from "../actions/action-panel.js";

const MAX_INPUT_CHARS = 2000;

/**
 * @param {HTMLElement} anchor
 * @param {import("../conversation/channels.js").Channel} channel
 * @param {(copies: string[]) => Promise<unknown>} submit throws if the request fails
 */
export function openCopiesPanel(anchor, { copies, offeredCopies }, submit) {
  const boxes = [...new Set([...copies, ...offeredCopies])].map((value) =>
    Object.assign(make("input"), { type: "checkbox", value, checked: copies.includes(value) }),
  );
  const field = Object.assign(make("input"), { type: "email", multiple: true, maxLength: MAX_INPUT_CHARS });
  const choices = boxes.map((box) => make("label", "choice", box, make("bdi", "", box.value)));
  /** @type {ActionPanel<string[]>} */
  const panel = new ActionPanel({
    id: "copies-panel",
    title: t("route.copies"),
    anchor,
    content: [...choices, makeField(t("route.another_copy"), field)],
    focus: boxes[0] ?? field,
    hint: t("route.copies_hint"),
    getFields: () => {
      const ticked = boxes.filter(({ checked }) => checked).map(({ value }) => value);
      if (field.validity.valid) return [...new Set([...ticked, ...field.value.split(",").filter(Boolean)])];
      panel.showError(t("customer.bad_email"));
      return null;
    },
    submit,
  });
  setText(panel.button, t("edit.save"));
}
