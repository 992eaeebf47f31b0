/**
 * Previews the selected files above the composer, each with a thumbnail or icon, its name and size,
 * and a remove button. The selection is per conversation and lasts until the page is closed.
 *
 * @typedef {object} SelectedFile
 * @property {string} key
 * @property {File} file
 * @property {string} url object URL of the thumbnail, "" to show an icon
 */

import { byId, icon, make, setText } from "../ui/dom.js";
import { isPicture, validateFile, formatSize, getMediaType, getSentName } from "./file-kinds.js";
import { watchFiles } from "./file-input.js";
import { KeyedList } from "../ui/keyed-list.js";
import { FILE_TYPES } from "./limits.js";
import { guardUnload } from "./unload-guard.js";
import { t, watchLanguage } from "../ui/i18n.js";

const MAX_FILES = 10;

export class AttachmentPreview {
  #button = byId("attach", HTMLButtonElement);
  #errorLabel = byId("file-problem", HTMLElement);
  #rows;
  #onChanged;
  #getLetter;
  #openPicker;
  /** @type {Map<string, SelectedFile[]>} selected files by conversation */
  #selected = new Map();
  /** @type {string | null} */
  #conversation = null;
  #lastKey = 0;

  /**
   * @param {object} options
   * @param {HTMLElement} options.zone where files may be pasted and dropped
   * @param {() => void} options.onChanged
   * @param {() => import("./composer.js").Letter | null} options.getLetter an open one gets the files
   */
  constructor({ zone, onChanged, getLetter }) {
    this.#getLetter = getLetter;
    this.#onChanged = onChanged;
    /** @type {KeyedList<SelectedFile>} */
    this.#rows = new KeyedList(byId("tray", HTMLElement), {
      getKey: ({ key }) => key,
      make: (selected) => makeRow(selected, () => this.#remove(selected)),
      update: updateRow,
    });
    this.#button.hidden = FILE_TYPES.length === 0;
    this.#openPicker = watchFiles({
      zone,
      hint: byId("drop", HTMLElement),
      button: this.#button,
      picker: byId("picker", HTMLInputElement),
      onFiles: (files) => this.add(files),
    });
    watchLanguage(() => this.#render());
    guardUnload(() => this.hasFiles);
  }

  /** Whether any conversation has selected files. */
  get hasFiles() {
    return [...this.#selected.values()].some(({ length }) => length > 0);
  }

  /** @returns {File[]} */
  get files() {
    return this.#currentFiles.map(({ file }) => file);
  }

  /**
   * Show the files for another conversation.
   * @param {string | null} conversation
   */
  open(conversation) {
    this.#conversation = conversation;
    this.#errorLabel.textContent = "";
    this.#render();
  }

  /**
   * Open the file picker.
   * @param {() => void} onChosen not called if the user cancels
   */
  choose(onChosen) {
    this.#openPicker(onChosen);
  }

  /** @param {File[]} files */
  add(files) {
    if (files.length === 0) return;
    if (this.#button.disabled) return setText(this.#errorLabel, t("files.not_in_notes"));
    const letter = this.#getLetter();
    if (letter) return letter.addFiles(files);
    if (this.#conversation === null) return;
    const errors = files.map(validateFile);
    const valid = files.filter((_file, index) => errors[index] === null);
    const selected = [...this.#currentFiles, ...valid.map((file) => this.#toSelected(file))];
    if (selected.length > MAX_FILES) errors.push(t("files.too_many", { most: MAX_FILES }));
    for (const { url } of selected.slice(MAX_FILES)) URL.revokeObjectURL(url);
    this.#selected.set(this.#conversation, selected.slice(0, MAX_FILES));
    this.#errorLabel.textContent = errors.filter(Boolean).join(" ");
    this.#onSelectionChange();
  }

  /** Clear the current selection after sending. */
  clear() {
    if (this.#conversation !== null) this.forget(this.#conversation);
    this.#errorLabel.textContent = "";
  }

  /** @param {string} conversation */
  forget(conversation) {
    for (const { url } of this.#selected.get(conversation) ?? []) URL.revokeObjectURL(url);
    this.#selected.delete(conversation);
    this.#onSelectionChange();
  }

  get #currentFiles() {
    return this.#selected.get(this.#conversation ?? "") ?? [];
  }

  /** @param {SelectedFile} selected */
  #remove(selected) {
    URL.revokeObjectURL(selected.url);
    const remaining = this.#currentFiles.filter((other) => other !== selected);
    this.#selected.set(this.#conversation ?? "", remaining);
    this.#errorLabel.textContent = "";
    this.#onSelectionChange();
    this.#button.focus();
  }

  /**
   * @param {File} file
   * @returns {SelectedFile}
   */
  #toSelected(file) {
    this.#lastKey += 1;
    const url = isPicture(getMediaType(file)) ? URL.createObjectURL(file) : "";
    return { key: String(this.#lastKey), file, url };
  }

  #onSelectionChange() {
    this.#render();
    this.#onChanged();
  }

  #render() {
    this.#rows.show(this.#currentFiles);
  }
}

/**
 * @param {SelectedFile} selected
 * @param {() => void} onRemove
 */
function makeRow({ file, url }, onRemove) {
  const thumbnail = url ? make("img") : icon("file");
  if (thumbnail instanceof HTMLImageElement) Object.assign(thumbnail, { src: url, alt: "" });
  const remove = make("button", "quiet", icon("remove"));
  remove.type = "button";
  remove.addEventListener("click", onRemove);
  const labels = make("span", "names", make("bdi", "name", getSentName(file)), make("span", "size"));
  return make("li", "chosen", make("span", "sign", thumbnail), labels, remove);
}

/**
 * @param {HTMLElement} row
 * @param {SelectedFile} selected
 */
function updateRow(row, { file }) {
  const [, labels, remove] = /** @type {HTMLElement[]} */ ([...row.children]);
  setText(/** @type {HTMLElement} */ (labels.lastElementChild), formatSize(file.size));
  remove.setAttribute("aria-label", t("files.remove", { name: getSentName(file) }));
}
