/**
 * The card that creates, renames, recolours and deletes labels.
 *
 * @typedef {import("../../ui/label-chip.js").Label} Label
 */

import { input, menuControl } from "../../shell/forms/controls.js";
import { formCard, hint, iconButton, liveRegion, row, setAriaLabel } from "../../shell/forms/parts.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { MAX_LABEL_CHARS, labelChip } from "../../ui/label-chip.js";
import { t } from "../../ui/i18n.js";
import { attempt, enqueue, request } from "../../shell/forms/api.js";

const PATH = "/api/labels";
/** @type {readonly import("../../ui/i18n.js").Key[]} --label-1 to --label-6 in tokens.css */
const COLOURS = Object.freeze([
  "label_settings.pink",
  "label_settings.orange",
  "label_settings.yellow",
  "label_settings.green",
  "label_settings.teal",
  "label_settings.blue",
]);

export function makeLabelsCard() {
  const list = make("div", "label-list");
  const errorLabel = liveRegion("field-problem", "alert");
  const nameInput = input({ maxLength: MAX_LABEL_CHARS, required: true });
  const form = make(
    "form",
    "form-row",
    nameInput,
    make("button", "light", t("label_settings.add")),
  );
  const load = async () => {
    /** @type {Label[]} */
    const labels = await request(PATH);
    list.replaceChildren(...labels.map((label) => makeRow(label, () => nameInput.focus())));
  };
  setAriaLabel(nameInput, (nameInput.placeholder = t("label_settings.new")));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const { value } = nameInput;
    attempt(errorLabel, async () => {
      await enqueue(() => request(PATH, { name: value }).then(load));
      if (nameInput.value === value) nameInput.value = "";
    });
  });
  attempt(errorLabel, () => enqueue(load));
  return formCard(
    t("label_settings.title"),
    hint(t("label_settings.hint")),
    list,
    form,
    errorLabel,
  );
}

/**
 * @param {Label} label
 * @param {() => void} onDeleted
 */
function makeRow(label, onDeleted) {
  const path = `${PATH}/${label.id}`;
  const [status, errorLabel] = [liveRegion("form-hint"), liveRegion("field-problem", "alert")];
  const dot = labelChip({ colour: label.colour });
  const nameInput = input({ value: label.name, maxLength: MAX_LABEL_CHARS });
  const colour = menuControl(
    COLOURS.map((_, index) => index + 1),
    (number) => t(COLOURS[number - 1]),
  );
  const controls = row(
    make("span", "label-colour", dot, setAriaLabel(colour.element, t("label_settings.colour"))),
    setAriaLabel(nameInput, t("label_settings.name")),
    iconButton("remove", t("form.delete"), remove),
  );
  const element = setAriaLabel(make("div", "", controls, status, errorLabel), label.name);
  element.setAttribute("role", "group");
  colour.set(label.colour);
  nameInput.addEventListener("change", () => save({ name: nameInput.value }));
  colour.element.addEventListener("change", () => save({ colour: colour.get() }));
  return element;

  /** @param {Partial<Label>} change */
  function save(change) {
    setText(status, "");
    attempt(errorLabel, async () => {
      label = await enqueue(() => request(path, change));
      dot.dataset["color"] = String(label.colour);
      setAriaLabel(element, label.name);
      setText(status, t("form.saved"));
    });
  }

  async function remove() {
    const answers = { yes: t("form.delete"), no: t("form.cancel") };
    if (!(await confirmDialog(t("label_settings.delete", { name: label.name }), answers))) return;
    if (!(await attempt(errorLabel, () => enqueue(() => request(`${path}/delete`, {}))))) return;
    element.remove();
    onDeleted();
  }
}
