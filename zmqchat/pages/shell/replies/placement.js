/** Where an article appears: its section, and the sites that show it. */

import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { button, ensureId, hint } from "../forms/parts.js";
import { titleOf } from "./library.js";
import { editSections } from "./sections.js";

export class Placement {
  element = make("div", "reply-placement");
  #library;

  /** @param {import("./library.js").Library} library */
  constructor(library) {
    this.#library = library;
    this.element.hidden = !library.mayPublish;
  }

  /**
   * @param {import("./library.js").Draft} draft changed in place, before `input` is fired
   * @param {string} language
   */
  show(draft, language) {
    const { fields } = draft;
    this.element.replaceChildren(this.#makeSectionRow(draft, language));
    const { sites } = this.#library;
    if (sites.length > 1 || (sites.length > 0 && fields.sites.length > 0)) this.element.append(this.#makeSites(fields));
  }

  /**
   * @param {import("./library.js").Draft} draft
   * @param {string} language
   */
  #makeSectionRow(draft, language) {
    const { fields } = draft;
    const menu = make("select");
    const select = (/** @type {string} */ key) => {
      const options = this.#library.sections.map((section) => new Option(titleOf(section, language), section.key));
      menu.replaceChildren(new Option(t("sections.none"), ""), ...options);
      fields.section = menu.value = options.some(({ value }) => value === key) ? key : "";
    };
    const edit = async () => {
      const before = this.#library.find(draft.id)?.section;
      select((await editSections(this.#library, language)) ?? fields.section);
      // Deleting its section has saved a new version of the reply, which is no conflict.
      if (before && !this.#library.sections.some(({ key }) => key === before)) draft.version += 1;
      menu.dispatchEvent(new Event("input", { bubbles: true }));
    };
    select(fields.section);
    menu.addEventListener("input", () => (fields.section = menu.value));
    const label = Object.assign(make("label", "", t("sections.label")), { htmlFor: ensureId(menu) });
    return make("div", "reply-row", label, menu, button(t("sections.edit"), edit, "quiet"));
  }

  /** @param {import("./library.js").Fields} fields */
  #makeSites(fields) {
    const choices = this.#library.sites.map(([id, name]) => {
      const box = Object.assign(make("input"), { type: "checkbox", value: id, checked: fields.sites.includes(id) });
      return { box, label: make("label", "choice", box, make("span", "", name)) };
    });
    const list = make("div", "form-checklist", ...choices.map(({ label }) => label));
    list.addEventListener("input", () => (fields.sites = choices.flatMap(({ box }) => (box.checked ? [box.value] : []))));
    return make("fieldset", "", make("legend", "", t("replies.sites")), list, hint(t("replies.sites_hint")));
  }
}
