/**
 * The panel for adding and removing the current topic's labels. Typing a new name creates a label.
 *
 * @typedef {import("../../ui/listbox.js").ListOption & {id?: number, name: string}} LabelOption
 *
 * @typedef {object} PickerOptions
 * @property {HTMLElement} anchor
 * @property {(id: number) => Promise<void>} [submit] replaces the change of the conversation
 * @property {string} conversation
 * @property {number[]} applied ids of the topic's labels
 * @property {boolean} isClosing whether the case is being closed; adds a button to skip the label
 */

import { showLoadState } from "../../net/load-state.js";
import { api } from "../../chat/session.js";
import { make, setText } from "../../ui/dom.js";
import { MAX_LABEL_CHARS, labelChip } from "../../ui/label-chip.js";
import { Listbox } from "../../ui/listbox.js";
import { Popover } from "../../ui/popover.js";
import { fold } from "../../ui/search-text.js";
import { showToast } from "../../ui/toasts.js";
import { t } from "../../ui/i18n.js";
import { describeActionError } from "../actions/action-result.js";
import { caseRequests, roster } from "../components.js";
import { labels } from "../state/label-directory.js";
import { earlierLabels } from "./topic-history.js";
import { whileSaving } from "../../ui/readiness.js";

/**
 * @param {PickerOptions} options
 * @returns {Promise<boolean>} false if the agent cancelled
 */
export function pickLabel(options) {
  return new Promise((resolve) => new LabelPicker(options, resolve));
}

/**
 * @param {string} conversation
 * @param {"add" | "remove"} change
 * @param {{id?: number, name: string}} label
 */
export async function changeLabel(conversation, change, { id, name }) {
  const version = roster.summary(conversation).case?.version ?? 0;
  await caseRequests.changeLabels(conversation, { [change]: [id] }, version);
  showToast(t(change === "add" ? "labels.added" : "labels.removed", { name }), "good");
}

class LabelPicker {
  #field = make("input");
  #error = make("p", "problem");
  #isConfirmed = false;
  #options;
  /** @type {Listbox<LabelOption>} */
  #list;
  #popover;

  /**
   * @param {PickerOptions} options
   * @param {(isConfirmed: boolean) => void} onClose
   */
  constructor(options, onClose) {
    const { anchor, isClosing } = options;
    const refresh = () => this.#suggest(this.#list.selected?.key);
    this.#options = options;
    this.#list = new Listbox({
      id: "label-options",
      label: "labels.title",
      control: this.#field,
      onPick: (option) => this.#toggle(option),
    });
    const footer = isClosing ? [this.#makeSkipButton()] : [];
    this.#popover = new Popover({
      id: "label-picker",
      title: t(isClosing ? "labels.ask" : "labels.title"),
      anchor,
      content: [this.#makeField(), this.#list.element, ...footer],
      focus: this.#field,
      onClose: () => {
        labels.watchers.delete(refresh);
        onClose(this.#isConfirmed);
      },
    });
    this.#suggest();
    labels.watchers.add(refresh);
    labels.reload();
  }

  #makeField() {
    const [field, placeholder] = [this.#field, t("labels.find")];
    Object.assign(field, { placeholder, maxLength: MAX_LABEL_CHARS, autocomplete: "off" });
    field.setAttribute("aria-label", placeholder);
    field.addEventListener("input", () => this.#suggest());
    this.#error.setAttribute("role", "alert");
    return make("div", "popover-field", field, this.#error);
  }

  #makeSkipButton() {
    const button = make("button", "light", t("labels.skip"));
    button.addEventListener("click", () => this.#confirm());
    return make("div", "popover-foot", button);
  }

  /** @param {string} [selectedKey] */
  #suggest(selectedKey) {
    const name = this.#field.value.trim();
    const position = (/** @type {{name: string}} */ label) => fold(label.name).indexOf(fold(name));
    const earlier = name ? [] : labels.find(earlierLabels());
    const getGroup = (/** @type {(typeof earlier)[0]} */ label) =>
      t(earlier.includes(label) ? "topics.earlier" : "labels.all");
    /** @type {LabelOption[]} */
    const options = [...new Set([...earlier, ...labels.all])]
      .filter((label) => position(label) >= 0)
      .sort((left, right) => position(left) - position(right))
      .map((label) => ({
        ...label,
        key: String(label.id),
        label: label.name,
        group: earlier.length > 0 ? getGroup(label) : undefined,
        icon: labelChip({ colour: label.colour }),
        detail: this.#options.applied.includes(label.id) ? t("labels.remove") : "",
      }));
    if (name && !options.some((option) => option.name.toLowerCase() === name.toLowerCase())) {
      options.push({ key: "new", name, label: t("labels.create", { name }) });
    }
    this.#list.show(options, selectedKey);
    showLoadState(this.#list.element, labels, t("labels.title"));
  }

  /** @param {LabelOption} option */
  async #toggle({ id, name }) {
    const { conversation, applied } = this.#options;
    const change = id !== undefined && applied.includes(id) ? "remove" : "add";
    try {
      await whileSaving(this.#popover.element, async () => {
        id ??= (await api.changes.send("/api/labels", { body: { name }, repeat: "safe" })).data.id;
        await (this.#options.submit?.(Number(id)) ?? changeLabel(conversation, change, { id, name }));
        this.#confirm();
      });
    } catch (error) {
      setText(this.#error, describeActionError(error));
      labels.reload();
    }
  }

  #confirm() {
    this.#isConfirmed = true;
    this.#popover.close();
  }
}
