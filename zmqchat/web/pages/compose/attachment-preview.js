/**
 * Previews the selected files above the composer, each with a thumbnail or icon, its name and size,
 * and a remove button. The selection is per conversation and lasts until the page is closed.
 *
 * @typedef {object} Chosen
 * @property {string} key
 * @property {File} file
 * @property {string} url object URL of the thumbnail, "" to show an icon
 */

import { byId, icon, make, setText } from "../ui/dom.js";
import { isPicture, problemWith, sizeWords, typeOf } from "./file-kinds.js";
import { watchFiles } from "./file-input.js";
import { KeyedChildren } from "../ui/keyed-list.js";
import { FILE_TYPES } from "./limits.js";
import { holdPage } from "./unload-guard.js";
import { say, watchLanguage } from "../i18n.js";

const MOST_FILES = 10;

export class Tray {
  #button = byId("attach", HTMLButtonElement);
  #problem = byId("file-problem", HTMLElement);
  #rows;
  #onChanged;
  #choose;
  /** @type {Map<string, Chosen[]>} by conversation */
  #chosen = new Map();
  /** @type {string | null} */
  #conversation = null;
  #lastKey = 0;

  /**
   * @param {object} parts
   * @param {HTMLElement} parts.zone where files may be pasted and dropped
   * @param {() => void} parts.onChanged
   */
  constructor({ zone, onChanged }) {
    this.#onChanged = onChanged;
    /** @type {KeyedChildren<Chosen>} */
    this.#rows = new KeyedChildren(byId("tray", HTMLElement), {
      keyOf: ({ key }) => key,
      make: (chosen) => makeRow(chosen, () => this.#remove(chosen)),
      update: updateRow,
    });
    this.#button.hidden = FILE_TYPES.length === 0;
    this.#choose = watchFiles({
      zone,
      hint: byId("drop", HTMLElement),
      button: this.#button,
      picker: byId("picker", HTMLInputElement),
      onFiles: (files) => this.add(files),
    });
    watchLanguage(() => this.#show());
    holdPage(() => this.holdsAny);
  }

  /** Whether any conversation has selected files. */
  get holdsAny() {
    return [...this.#chosen.values()].some(({ length }) => length > 0);
  }

  /** @returns {File[]} */
  get files() {
    return this.#shown.map(({ file }) => file);
  }

  /**
   * Show the files for another conversation.
   * @param {string | null} conversation
   */
  open(conversation) {
    this.#conversation = conversation;
    this.#problem.textContent = "";
    this.#show();
  }

  /**
   * Open the file picker.
   * @param {() => void} onChosen not called if the user cancels
   */
  choose(onChosen) {
    this.#choose(onChosen);
  }

  /** @param {File[]} files */
  add(files) {
    if (this.#conversation === null || files.length === 0) return;
    const problems = files.map(problemWith);
    const good = files.filter((_file, place) => problems[place] === null);
    const chosen = [...this.#shown, ...good.map((file) => this.#shownAs(file))];
    if (chosen.length > MOST_FILES) problems.push(say("files.too_many", { most: MOST_FILES }));
    for (const { url } of chosen.slice(MOST_FILES)) URL.revokeObjectURL(url);
    this.#chosen.set(this.#conversation, chosen.slice(0, MOST_FILES));
    this.#problem.textContent = problems.filter(Boolean).join(" ");
    this.#changed();
  }

  /** Clear the current selection after sending. */
  clear() {
    if (this.#conversation !== null) this.forget(this.#conversation);
    this.#problem.textContent = "";
  }

  /** @param {string} conversation */
  forget(conversation) {
    for (const { url } of this.#chosen.get(conversation) ?? []) URL.revokeObjectURL(url);
    this.#chosen.delete(conversation);
    this.#changed();
  }

  get #shown() {
    return this.#chosen.get(this.#conversation ?? "") ?? [];
  }

  /** @param {Chosen} chosen */
  #remove(chosen) {
    URL.revokeObjectURL(chosen.url);
    const left = this.#shown.filter((one) => one !== chosen);
    this.#chosen.set(this.#conversation ?? "", left);
    this.#problem.textContent = "";
    this.#changed();
    this.#button.focus();
  }

  /**
   * @param {File} file
   * @returns {Chosen}
   */
  #shownAs(file) {
    this.#lastKey += 1;
    const url = isPicture(typeOf(file)) ? URL.createObjectURL(file) : "";
    return { key: String(this.#lastKey), file, url };
  }

  #changed() {
    this.#show();
    this.#onChanged();
  }

  #show() {
    this.#rows.show(this.#shown);
  }
}

/**
 * @param {Chosen} chosen
 * @param {() => void} onRemove
 */
function makeRow({ file, url }, onRemove) {
  const sign = url ? make("img") : icon("file");
  if (sign instanceof HTMLImageElement) Object.assign(sign, { src: url, alt: "" });
  const remove = make("button", "quiet", icon("remove"));
  remove.type = "button";
  remove.addEventListener("click", onRemove);
  const names = make("span", "names", make("bdi", "name", file.name), make("span", "size"));
  return make("li", "chosen", make("span", "sign", sign), names, remove);
}

/**
 * @param {HTMLElement} row
 * @param {Chosen} chosen
 */
function updateRow(row, { file }) {
  const [, names, remove] = /** @type {HTMLElement[]} */ ([...row.children]);
  setText(/** @type {HTMLElement} */ (names.lastElementChild), sizeWords(file.size));
  remove.setAttribute("aria-label", say("files.remove", { name: file.name }));
}
