/**
 * The "Import" page: source, dry run, import. The run is stored on the server, so every node and
 * every admin shows the same one. Secrets exist only in this page's memory.
 *
 * @typedef {import("./run.js").ImportRequest} ImportRequest
 * @typedef {import("./run.js").ImportStatus} ImportStatus
 * @typedef {import("./run.js").Run} Run
 */

import { nullIfNotFound, Refused } from "../../client/rest.js";
import { attempt, enqueue, request, RETRY_MS } from "../../shell/forms/api.js";
import { formCard, hint } from "../../shell/forms/parts.js";
import { byId, icon, make, replaceElement } from "../../ui/dom.js";
import { formatCount, t } from "../../ui/i18n.js";
import { FindingCards } from "./findings.js";
import { ImportForm } from "./form.js";
import { RunCard } from "./run-card.js";
import { IMPORT_PATH, isActive } from "./run.js";

const ACTIVE_POLL_MS = 1000;
const IDLE_POLL_MS = 5000;

/** @type {import("../settings.js").Builder} */
export async function makeImportPage(errorLabel) {
  let status = null;
  while (!(await attempt(errorLabel, async () => (status = await nullIfNotFound(request(IMPORT_PATH)))))) {
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
  return status ? new ImportPage(status, errorLabel) : { cards: [formCard(t("import.unavailable"))] };
}

class ImportPage {
  #status;
  #errorLabel;
  #form = this.#makeForm();
  #findings = new FindingCards();
  #runCard = this.#makeRunCard();
  #steps = make("div", "import-head", make("div"));
  #main = make("div", "import-main", this.#form.element, this.#runCard.element);
  #about = formCard(t("import.about"), hint(t("import.about_data")), hint(t("import.about_effects")), hint(t("import.about_order")));
  #isEditing = false;
  /** @type {{id: string, request: ImportRequest} | null} the run that the form describes, with its secrets */
  #own = null;
  /** @type {number | undefined} */
  #timer;
  cards = [this.#main];
  aside = make("div", "", this.#about, this.#findings.element);

  /**
   * @param {ImportStatus} status
   * @param {HTMLElement} errorLabel
   */
  constructor(status, errorLabel) {
    this.#status = status;
    this.#errorLabel = errorLabel;
    byId("content", HTMLElement).before(this.#steps);
    document.addEventListener("visibilitychange", () => this.#refresh());
    this.#show();
  }

  /** @returns {ImportForm} */
  #makeForm() {
    return new ImportForm(() => this.#status, (body) => this.#start(body));
  }

  /** @returns {RunCard} */
  #makeRunCard() {
    /** @type {import("./run-card.js").RunActions} */
    const actions = {
      start: (run) => this.#repeat(run, false),
      resume: (run) => this.#repeat(run, run.request.dryRun),
      stop: () => this.#send(`${IMPORT_PATH}/stop`, {}),
      edit: (run) => this.#edit(run, true),
      clear: async () => {
        await this.#send(`${IMPORT_PATH}/clear`, {});
        this.#resetForm();
        this.#show(true);
      },
    };
    return new RunCard(actions, this.#findings.retentionWarnings);
  }

  #resetForm() {
    const { element } = this.#form;
    [this.#form, this.#own] = [this.#makeForm(), null];
    element.replaceWith(this.#form.element);
  }

  /** @param {ImportRequest} body */
  async #start(body) {
    const run = await this.#send(IMPORT_PATH, body);
    this.#own = run && { id: run.id, request: body };
  }

  /**
   * @param {Run} run
   * @param {boolean} dryRun
   */
  async #repeat(run, dryRun) {
    const body = run.id === this.#own?.id ? this.#own.request : run.request;
    try {
      if (body !== run.request || body.uploads?.length) return await this.#start({ ...body, dryRun });
    } catch (error) {
      if (!(error instanceof Refused && error.code === "not_found")) throw error;
      await this.#refresh(); // the uploads are gone
    }
    this.#edit(run, dryRun);
    this.#form.resubmit();
  }

  /**
   * @param {Run} run
   * @param {boolean} dryRun
   */
  #edit(run, dryRun) {
    if (run.id !== this.#own?.id) this.#resetForm(); // its token and files belong to another source
    this.#form.restore({ ...run.request, dryRun });
    this.#isEditing = true;
    this.#show(true);
  }

  /**
   * @param {string} path
   * @param {object} body
   * @returns {Promise<Run | null>}
   */
  async #send(path, body) {
    try {
      const run = (await enqueue(() => request(path, body))) ?? null;
      [this.#status.run, this.#isEditing] = [run, false];
      this.#show();
      return run;
    } catch (error) {
      if (error instanceof Refused && error.code === "setting_conflict") throw new Refused(t("import.busy"), "");
      throw error;
    }
  }

  async #refresh() {
    if (document.hidden) return;
    await attempt(this.#errorLabel, async () => (this.#status = await enqueue(() => request(IMPORT_PATH))));
    this.#show();
  }

  /** Render, keep the focus on a visible element, and schedule the next update. */
  #show(takesFocus = false) {
    const focused = document.activeElement;
    this.#render();
    if (takesFocus || (this.#main.contains(focused) && focused?.closest("[hidden]"))) {
      const title = this.#main.querySelector("section:not([hidden])")?.querySelector("h2");
      if (title) Object.assign(title, { tabIndex: -1 }).focus();
    }
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#refresh(), isActive(this.#status.run) ? ACTIVE_POLL_MS : IDLE_POLL_MS);
  }

  #render() {
    if (isActive(this.#status.run)) this.#isEditing = false;
    const run = this.#isEditing ? null : this.#status.run;
    const source = run ? (this.#form.sources[run.request.source]?.name ?? run.request.source) : t("import.source");
    replaceElement(this.#steps.children[0], make("div", "form-stack", makeSteps(source, run)));
    this.#form.element.hidden = this.#about.hidden = run !== null;
    this.#runCard.element.hidden = run === null;
    this.#findings.show(run?.report ?? null);
    if (run) this.#runCard.show(run);
  }
}

/**
 * @param {string} source
 * @param {Run | null} run
 */
function makeSteps(source, run) {
  const current = [run === null, run?.request.dryRun, run?.state !== "done", true].findIndex(Boolean);
  const steps = [source, t("import.dry_run"), t("import.title")].map((name, index) => {
    return make("li", "", make("span", "", index < current ? icon("working") : formatCount(index + 1)), name);
  });
  steps[current]?.setAttribute("aria-current", "step");
  return make("ol", "import-steps", ...steps);
}
