/**
 * The first step of an import: choosing the source, and uploading its files.
 *
 * @typedef {import("./run.js").ImportRequest} ImportRequest
 * @typedef {import("./run.js").ImportStatus} ImportStatus
 */

import { guardUnload } from "../../compose/unload-guard.js";
import { describeError } from "../../net/failures.js";
import { Refused, rethrowUnexpected } from "../../client/rest.js";
import { button, formCard, hint, liveRegion, row, setAriaLabel } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { tileControl } from "../channels/mail-providers.js";
import { ProgressBar } from "./figures.js";
import { SourceFields } from "./source-fields.js";
import { makeSources } from "./sources.js";
import { uploadFiles } from "./uploads.js";

export class ImportForm {
  sources = makeSources();
  #getStatus;
  #start;
  #choice = tileControl(Object.entries(this.sources).map(([id, { name, note }]) => [id, name, note]));
  #fieldsBySource = Object.fromEntries(Object.entries(this.sources).map(([id, source]) => [id, new SourceFields(source)]));
  #inputs = make("fieldset", "form-stack", setAriaLabel(this.#choice.element, t("import.where")));
  #progress = new ProgressBar();
  #errorLabel = liveRegion("problem", "alert");
  #submitButton = button("", () => this.#submit(), "");
  #cancelButton = button(t("form.cancel"), () => this.#upload?.abort(), "quiet");
  #dryRunHint = hint(t("import.check_hint"));
  #actions = row(this.#submitButton, this.#cancelButton, this.#dryRunHint);
  #isDryRun = true;
  /** @type {AbortController | null} */
  #upload = null;

  /**
   * @param {() => ImportStatus} getStatus
   * @param {(request: ImportRequest) => Promise<void>} start
   */
  constructor(getStatus, start) {
    this.#getStatus = getStatus;
    this.#start = start;
    this.#inputs.append(...Object.values(this.#fieldsBySource).map(({ element }) => element));
    this.#submitButton.type = "submit"; // Enter clicks it
    this.#submitButton.addEventListener("click", (event) => event.preventDefault());
    const form = make("form", "form-stack", this.#inputs, this.#progress.element, this.#errorLabel, this.#actions);
    this.element = formCard(t("import.where"), form);
    this.#choice.element.addEventListener("change", () => this.#prepare(true));
    guardUnload(() => this.#upload !== null);
    this.#render();
  }

  /** @param {ImportRequest} request */
  restore(request) {
    this.#choice.set(request.source);
    this.#fields.restore(request, this.#getStatus());
    this.#prepare(request.dryRun);
  }

  /** Submit the restored request, or ask for the secret or the file that it lacks. */
  resubmit() {
    const [name] = this.#fields.findProblem(this.#getStatus()) ?? [];
    if (!name) this.#submitButton.click();
    else this.#fields.showError(name, t(name === "uploads" ? "import.upload_gone" : "import.enter_again"));
  }

  get #fields() {
    return this.#fieldsBySource[this.#choice.get()];
  }

  /** @param {boolean} isDryRun */
  #prepare(isDryRun) {
    this.#isDryRun = isDryRun;
    this.#fields.clearErrors();
    setText(this.#errorLabel, "");
    this.#render();
  }

  async #submit() {
    const fields = this.#fields;
    if (!fields) return;
    this.#prepare(this.#isDryRun);
    const problem = fields.findProblem(this.#getStatus());
    if (problem) return void fields.showError(...problem);
    const request = { ...fields.values, source: this.#choice.get(), dryRun: this.#isDryRun };
    const upload = new AbortController();
    try {
      if (fields.files.length > 0) request.uploads = await this.#uploadFiles(upload);
      if (!upload.signal.aborted) await this.#start(request);
    } catch (error) {
      rethrowUnexpected(error);
      if (!upload.signal.aborted) this.#showError(error);
    }
  }

  /** @param {AbortController} upload */
  async #uploadFiles(upload) {
    const onProgress = (/** @type {number} */ fraction) => this.#progress.show(fraction, t("import.uploading"));
    this.#upload = upload;
    this.#submitButton.focus();
    onProgress(0);
    this.#render();
    try {
      return await uploadFiles(this.#fields.files, { onProgress, signal: upload.signal });
    } finally {
      this.#upload = null;
      if (document.activeElement === this.#cancelButton) this.#submitButton.focus();
      this.#render();
    }
  }

  /** @param {Error} error */
  #showError(error) {
    const code = error instanceof Refused && error.code;
    if (code === "not_found" && this.#fields.showError("uploads", t("import.upload_gone"))) return;
    const name = error instanceof Refused && error.field;
    if (name && this.#fields.showError(name, t("messenger.invalid"))) return;
    setText(this.#errorLabel, describeError(error));
  }

  #render() {
    const isUploading = this.#upload !== null;
    for (const fields of Object.values(this.#fieldsBySource)) fields.element.hidden = fields !== this.#fields;
    this.#inputs.disabled = isUploading;
    this.#progress.element.hidden = this.#cancelButton.hidden = !isUploading;
    this.#dryRunHint.hidden = isUploading || !this.#isDryRun;
    this.#actions.hidden = !this.#fields;
    setText(this.#submitButton, t(this.#isDryRun ? "import.check" : "import.start"));
  }
}
