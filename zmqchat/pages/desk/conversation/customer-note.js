/**
 * The team's lasting note about a customer. Without the panel, its first line heads the thread.
 *
 * @typedef {ApiSchemas["CustomerNote"]} Note
 */

import { kindName } from "../../shell/channel-kinds.js";
import { byId, make } from "../../ui/dom.js";
import { dateFormatter, isolate, t } from "../../ui/i18n.js";
import { joinParts } from "./channels.js";
import { openField, replaceIfChanged } from "./customer-field.js";

const MAX_NOTE_CHARS = 1000;
const formatDate = dateFormatter({ dateStyle: "medium" });

export class CustomerNote {
  #row = byId("customer-note-row", HTMLElement);
  #button = byId("customer-note-edit", HTMLElement);
  #line = byId("customer-note-line", HTMLElement);
  #details;
  #drafts;
  #customer = ""; // whose note can be edited
  #closeField = () => {};

  /**
   * @param {import("./customer-details.js").CustomerDetails} details
   * @param {import("../../compose/drafts.js").Drafts} drafts
   * @param {() => void} showPanel
   */
  constructor(details, drafts, showPanel) {
    this.#details = details;
    this.#drafts = drafts;
    this.#line.addEventListener("click", showPanel);
    this.#button.addEventListener("click", () => this.#edit(true));
  }

  render() {
    const { note, others = [], editable, unverified } = this.#details.current?.record ?? {};
    this.#button.hidden = !editable;
    this.#button.className = note ? "customer-note" : "quiet";
    const own = note ? describe(note, t("record.readers")) : [];
    const fixed = others.flatMap((one) =>
      one.note ? [describe(one.note, kindName(one.channel))] : [],
    );
    if (note && !editable) fixed.unshift(own);
    replaceIfChanged(this.#button, note && editable ? own : [make("span", "", t("record.add"))]);
    const cards = fixed.map((parts) => make("p", "customer-note", ...parts));
    replaceIfChanged(byId("customer-fixed-notes", HTMLElement), cards);

    const lines = [note, ...others.map((one) => one.note)].flatMap((one) =>
      one ? getFirstLine(one) : [],
    );
    this.#line.hidden = lines.length === 0;
    replaceIfChanged(this.#line, [make("span", "", joinParts(...lines))]);
    this.#line.dataset.warning = unverified ? t("record.unverified") : "";
    this.#follow(editable ? (this.#details.resource.key ?? "") : "");
  }

  /** @param {string} customer an unsaved text returns with its conversation */
  #follow(customer) {
    if (customer === this.#customer) return;
    this.#closeField();
    this.#customer = customer;
    if (this.#drafts.getOrigin(customer)) this.#edit(false);
  }

  /** @param {boolean} takesFocus */
  #edit(takesFocus) {
    const [customer, drafts] = [this.#customer, this.#drafts];
    const stored = this.#details.current?.record?.note?.text ?? "";
    const change = /** @type {{seen: string} | undefined} */ (drafts.getOrigin(customer)?.change);
    this.#closeField = openField({
      row: this.#row,
      button: this.#button,
      label: t("record.add"),
      hint: t("record.hint"),
      properties: {
        value: drafts.get(customer, () => false) || stored,
        dir: "auto",
        spellcheck: true,
        placeholder: t("record.hint"),
      },
      isMultiline: true,
      takesFocus,
      canRemove: stored !== "",
      invalidText: t("record.too_long", { max: MAX_NOTE_CHARS }),
      seen: change?.seen ?? stored,
      save: (text, ifText) => this.#details.saveNote({ text, ifText }),
      saveDraft: (text, seen) => drafts.save(customer, text, undefined, { change: { seen } }),
    });
  }
}

/**
 * @param {Note} note
 * @param {string} remark
 */
function describe({ text, agent, time }, remark) {
  const about = joinParts(remark, agent && isolate(agent), formatDate(new Date(time)));
  return [make("bdi", "", text), make("small", "", about)];
}

/** @param {Note} note */
function getFirstLine({ text }) {
  return isolate(text.replace(/\n.*/s, " …"));
}
