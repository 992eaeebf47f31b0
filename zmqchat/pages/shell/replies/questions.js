/** The questions for which a reply is suggested: those that the team typed, and learned ones. */

import { rethrowUnexpected } from "../../client/rest.js";
import { make, truncate } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { hint, iconButton, setAriaLabel } from "../forms/parts.js";
import { showProblemOf } from "./problems.js";

const MAX_SHOWN_CHARS = 200;

export class Questions {
  field = Object.assign(make("textarea"), { dir: "auto", rows: 3, placeholder: t("replies.questions_hint") });
  #learned = make("div", "reply-examples");
  element = make("details", "reply-questions", make("summary", "", t("replies.questions")), this.field, this.#learned);
  #library;
  #errorLabel;
  #id = "";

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

  reload() {
    this.#learned.replaceChildren();
    this.#request().catch(rethrowUnexpected);
  }

  /**
   * Learned questions are customers' messages, so they are read only while they are shown.
   * @param {{remove: number}} [change]
   */
  async #request(change) {
    const id = this.#id;
    if (!this.element.open || !this.#library.find(id)) return;
    /** @type {{total: number, examples: {id: number, text: string}[]}} */
    const { total, examples } = await this.#library.request(`/api/replies/${id}/examples`, change);
    if (id !== this.#id) return;
    const list = make("ul", "", ...examples.map((example) => this.#makeChip(example)));
    this.#learned.replaceChildren(...(total > 0 ? [hint(t("replies.learned", { count: total })), list] : []));
  }

  /** @param {{id: number, text: string}} example */
  #makeChip({ id, text }) {
    const name = truncate(text, MAX_SHOWN_CHARS);
    const remove = iconButton("remove", t("files.remove", { name }), async () => {
      if (await showProblemOf(this.#errorLabel, () => this.#request({ remove: id }))) this.field.focus();
    });
    return make("li", "", make("bdi", "", name), remove);
  }
}
