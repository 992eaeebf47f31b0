/**
 * The card that creates, renames, recolours and deletes labels.
 *
 * @typedef {import("../../ui/label-chip.js").Label} Label
 */

import { rejectAutofill } from "../../shell/forms/autofill.js";
import { input, menuControl } from "../../shell/forms/controls.js";
import { formCard, hint, iconButton, liveRegion, row, setAriaLabel } from "../../shell/forms/parts.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { MAX_LABEL_CHARS, labelChip } from "../../ui/label-chip.js";
import { t } from "../../ui/i18n.js";
import { attempt, enqueue, request } from "../../shell/forms/api.js";
import { keepLoaded } from "../../shell/forms/loading.js";
import { refuseIfStale } from "../../shell/forms/stale.js";
import { KeyedList } from "../../ui/keyed-list.js";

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
  /** @type {Map<number, (label: Label) => void>} */
  const updaters = new Map();
  /** @type {KeyedList<Label>} */
  const rows = new KeyedList(list, {
    getKey: ({ id }) => String(id),
    make(label) {
      const { element, update } = makeRow({ ...label }, labels, () => nameInput.focus());
      updaters.set(label.id, update);
      return element;
    },
    update: (_element, label) => updaters.get(label.id)?.(label),
  });
  const labels = keepLoaded(fetchLabels, (loaded) => rows.show(loaded));
  setAriaLabel(nameInput, (nameInput.placeholder = t("label_settings.new")));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const { value } = nameInput;
    attempt(errorLabel, async () => {
      await enqueue(() => request(PATH, { name: value }));
      if (nameInput.value === value) nameInput.value = "";
      labels.refresh();
    });
  });
  return formCard(
    t("label_settings.title"),
    hint(t("label_settings.hint")),
    list,
    form,
    errorLabel,
  );
}

/** @returns {Promise<Label[]>} */
function fetchLabels() {
  return request(PATH);
}

/**
 * @param {Label} label
 * @param {import("../../net/resource.js").Resource<Label[]>} labels
 * @param {() => void} onDeleted
 */
function makeRow(label, labels, onDeleted) {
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
  rejectAutofill(nameInput, () => (nameInput.value = label.name));
  nameInput.addEventListener("change", () => save({ name: nameInput.value }));
  colour.element.addEventListener("change", () => save({ colour: colour.get() }));
  return { element, update };

  /** @param {Label} stored */
  function update(stored) {
    const isEdited = ![label.name, stored.name].includes(nameInput.value);
    if (!isEdited) {
      label.name = stored.name;
      nameInput.value = stored.name;
    }
    colour.set(stored.colour);
    dot.dataset["color"] = String(stored.colour);
    setAriaLabel(element, stored.name);
  }

  /** @param {Partial<Label>} change */
  function save(change) {
    setText(status, "");
    attempt(errorLabel, async () => {
      await enqueue(async () => {
        const stored = await fetchLabels();
        refuseIfStale(change, label, stored.find(({ id }) => id === label.id));
        const saved = await request(path, change);
        if (change.name) label.name = saved.name;
        labels.set("", stored.map((one) => (one.id === saved.id ? saved : one)));
      });
      setText(status, t("form.saved"));
    });
  }

  async function remove() {
    const answers = { yes: t("form.delete"), no: t("form.cancel") };
    if (!(await confirmDialog(t("label_settings.delete", { name: label.name }), answers))) return;
    if (!(await attempt(errorLabel, () => enqueue(() => request(`${path}/delete`, {}))))) return;
    labels.set("", labels.data?.filter(({ id }) => id !== label.id) ?? []);
    onDeleted();
  }
}
