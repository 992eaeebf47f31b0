/**
 * The fields of one source. Their values are never written to the browser's storage.
 *
 * @typedef {import("./run.js").ImportRequest} ImportRequest
 * @typedef {import("./run.js").ImportStatus} ImportStatus
 */

import { Field } from "../../shell/forms/field.js";
import { make, setText } from "../../ui/dom.js";
import { formatList, t } from "../../ui/i18n.js";
import { formatLargeSize } from "./figures.js";
import { totalSize } from "./uploads.js";

const MAX_FILES = 20;

export class SourceFields {
  #entries;
  /** @type {import("./run.js").Upload[]} used unless the user chooses files */
  #uploads = [];
  #uploadsNote = make("span");

  /** @param {import("./sources.js").Source} source */
  constructor({ guide, fields }) {
    this.#entries = fields.map((entry) => {
      const help = entry.name === "uploads" ? this.#uploadsNote : entry.help;
      const field = new Field(entry.label, entry.control.element, help);
      field.element.addEventListener("input", () => field.clear());
      return { ...entry, field };
    });
    this.element = make("div", "form-stack", ...guide, ...this.#entries.map(({ field }) => field.element));
    this.element.addEventListener("change", () => this.#showUploads());
  }

  /** @returns {File[]} */
  get files() {
    return this.#find("uploads")?.control.get() ?? [];
  }

  /** @returns {Partial<ImportRequest>} */
  get values() {
    const parts = this.#entries.map(({ name, control, read }) => read?.(control.get()) ?? { [name]: control.get() });
    const uploads = this.#find("uploads") && this.#uploads.map(({ id }) => id);
    return Object.assign({ uploads }, ...parts);
  }

  /**
   * @param {ImportRequest} request
   * @param {ImportStatus} status
   */
  restore(request, { uploads }) {
    for (const { name, control, restore } of this.#entries) {
      const value = restore ? restore(request) : request[name];
      if (value) control.set(value);
    }
    const wanted = request.uploads ?? [];
    const found = wanted.flatMap((wantedId) => uploads.filter(({ id }) => id === wantedId));
    this.#uploads = found.length === wanted.length ? found : [];
    this.#showUploads();
  }

  /**
   * @param {ImportStatus} status
   * @returns {[name: string, message: string] | null} the first field with a missing or bad value
   */
  findProblem(status) {
    for (const { name, control, read, isOptional } of this.#entries) {
      if (!control.get() && !isOptional) return [name, t("invalid.required")];
      if (read?.(control.get()) === null) return [name, t("messenger.invalid")];
      if (name === "url" && /^http:/i.test(control.get())) return [name, t("invalid.https_required")];
      const problem = name === "uploads" && this.#checkFiles(status);
      if (problem) return [name, problem];
    }
    return null;
  }

  /**
   * @param {string} name
   * @param {string} message
   * @returns {boolean} whether the source has that field
   */
  showError(name, message) {
    const field = this.#find(name)?.field;
    field?.showError(message);
    field?.focus();
    return field !== undefined;
  }

  clearErrors() {
    for (const { field } of this.#entries) field.clear();
  }

  /** @param {string} name */
  #find(name) {
    return this.#entries.find((entry) => entry.name === name);
  }

  /** @param {ImportStatus} status */
  #checkFiles({ maxUploadBytes }) {
    const { files } = this;
    if (files.length + this.#uploads.length === 0) return t("invalid.required");
    const empty = files.find(({ size }) => size === 0);
    if (empty) return t("files.empty", { name: empty.name });
    if (files.length <= MAX_FILES && totalSize(files) <= maxUploadBytes) return null;
    return t("import.too_large", { count: MAX_FILES, size: formatLargeSize(maxUploadBytes) });
  }

  #showUploads() {
    const names = this.files.length === 0 ? formatList(this.#uploads.map(({ name }) => name)) : "";
    setText(this.#uploadsNote, names && t("import.uploaded", { names }));
  }
}
