/** The questions for which a reply is suggested: those that the team typed, and learned ones. */

import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { make, truncate } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { hint, iconButton, setAriaLabel } from "../forms/parts.js";
import { showProblemOf } from "./problems.js";

const MAX_SHOWN_CHARS = 200;

export class Questions {
  field = Object.assign(make("textarea"), { dir: "auto", rows: 3, placeholder: t("replies.questions_hint") });
  #learned = make("div", "reply-examples");
  #loadState = make("div");
  element = make("details", "reply-questions", make("summary", "", t("replies.questions")), this.field, this.#loadState, this.#learned);
  #library;
  #errorLabel;
  #id = "";
  /** @type {Resource<ApiSchemas["LearnedExamples"]>} */
  #examples = new Resource(
    async (id) => (await this.#library.api.get("/api/replies/{id}/examples", { params: { id } })).data,
    () => this.#showExamples(),
  );

  /**
   * @param {import("./library.js").Library} library
   * @param {HTMLElement} errorLabel
   */
  constructor(library, errorLabel) {
    this.#library = library;
    this.#errorLabel = errorLabel;
    setAriaLabel(this.field, t("replies.questions"));
    this.element.addEventListener("toggle", () => this.reload());
  }

  get value() {
    return this.field.value.split("\n").filter((line) => line.trim());
  }

  /** @param {import("./library.js").Draft} draft */
  show({ id, fields }) {
    this.field.value = fields.questions.join("\n");
    if (id === this.#id) return;
    this.#id = id;
    this.reload();
  }

  /** Learned questions are customers' messages, so they are read only while they are shown. */
  reload() {
    this.close();
    if (this.element.open && this.#library.find(this.#id)) this.#examples.open(this.#id);
    this.#showExamples();
  }

  close() {
    this.#examples.close();
  }

  /** @param {number} remove an example's id */
  async #remove(remove) {
    const id = this.#id;
    const { api } = this.#library;
    const { data } = await api.changes.send("/api/replies/{id}/examples", { params: { id }, body: { remove }, repeat: "safe" });
    this.#examples.set(id, data);
  }

  #showExamples() {
    const { key, state, error, data } = this.#examples;
    showLoadState(this.#loadState, { state: key === null ? "loaded" : state, error }, t("replies.questions"));
    const { total = 0, examples = [] } = data ?? {};
    const list = make("ul", "", ...examples.map((example) => this.#makeChip(example)));
    this.#learned.replaceChildren(...(total > 0 ? [hint(t("replies.learned", { count: total })), list] : []));
  }

  /** @param {{id: number, text: string}} example */
  #makeChip({ id, text }) {
    const name = truncate(text, MAX_SHOWN_CHARS);
    const remove = iconButton("remove", t("files.remove", { name }), async () => {
      if (await showProblemOf(this.#errorLabel, () => this.#remove(id))) this.field.focus();
    });
    return make("li", "", make("bdi", "", name), remove);
  }
}
