/**
 * The fields that connect a messenger, as its kind lists them. They are saved together, and never
 * written to the browser's storage.
 *
 * @typedef {import("./account.js").Account} Account
 * @typedef {import("./account.js").SetupField} SetupField
 * @typedef {import("../../shell/forms/controls.js").Control} Control
 */

import { switchControl, textControl, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { refuseIfStale } from "../../shell/forms/stale.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { listRoutingControls } from "../channels/routing.js";
import { advanced } from "../setting.js";

export class MessengerForm {
  #account;
  /** @type {{setup: SetupField, control: Control, field: Field, saved: string}[]} */
  #entries;
  /** @type {Record<string, string>} the stored options that the admin knows of */
  #seen = {};
  #routing;
  #routingFields = make("div", "form-stack");

  /** @param {Account} account */
  constructor(account) {
    this.#account = account;
    this.#entries = account.kind.fields.filter(({ randomChars }) => !randomChars).map((setup) => this.#makeEntry(setup));
    this.#routing = account.isNew ? listRoutingControls(account.card.values) : [];
    this.#routingFields.append(...this.#routing.map(([, label, { element }]) => new Field(label, element).element));
    const [usual, rare] = [false, true].map((isAdvanced) => {
      return this.#entries.filter(({ setup }) => setup.isAdvanced === isAdvanced).map(({ field }) => field.element);
    });
    this.element = make("fieldset", "form-stack", ...usual, this.#routingFields, rare.length > 0 ? advanced(...rare) : "");
    this.showStored();
  }

  /** @returns {Record<string, string>} only edited values, so that other admins' changes stay */
  get changes() {
    const edited = this.#entries.filter(({ control, saved }) => (control.get() ?? "") !== saved);
    return Object.fromEntries(edited.map(({ setup, control }) => [setup.name, control.get() ?? setup.default ?? ""]));
  }

  get isEdited() {
    return Object.keys(this.changes).length > 0;
  }

  /** The site and team of a new account, which its first messages already need. */
  get routing() {
    return Object.fromEntries(this.#routing.map(([path, , control]) => [path, control.get()]));
  }

  /** Secrets cannot be read, so they count as empty. */
  get #stored() {
    const { options } = this.#account;
    const values = this.#entries.map(({ setup }) => {
      return [setup.name, setup.isSecret ? "" : (options[setup.name] ?? setup.default ?? "")];
    });
    return Object.fromEntries(values);
  }

  async refuseIfStale() {
    await this.#account.reload();
    refuseIfStale(this.changes, this.#seen, this.#stored);
  }

  showStored() {
    const account = this.#account;
    this.#seen = this.#stored;
    this.#routingFields.hidden = !account.isNew;
    for (const entry of this.#entries) {
      const { setup, control } = entry;
      entry.saved = this.#seen[setup.name];
      control.set(entry.saved);
      if (account.hasSecret(setup.name) && !account.isLocked(setup.name)) {
        control.element.setAttribute("placeholder", t("channels.url_stored"));
      }
    }
  }

  /** Show the first missing value, and return whether there is none. The node checks the formats. */
  validate() {
    const editable = this.#entries.filter(({ setup }) => !this.#account.isLocked(setup.name));
    for (const { field } of editable) field.clear();
    const missing = editable.find(({ setup, control }) => {
      return setup.default === null && !control.get() && !this.#account.hasSecret(setup.name);
    });
    if (missing) this.showError(missing.setup.name, t("invalid.required"));
    return !missing;
  }

  /**
   * @param {string} name
   * @param {string} message
   * @returns {boolean} whether the form has that field
   */
  showError(name, message) {
    const field = this.#entries.find(({ setup }) => setup.name === name)?.field;
    if (!field) return false;
    field.element.closest("details")?.setAttribute("open", "");
    field.showError(message);
    field.focus();
    return true;
  }

  /** @param {SetupField} setup */
  #makeEntry(setup) {
    const [account, control] = [this.#account, makeControl(setup)];
    const label = account.text(setup.name) ?? setup.name;
    const field = new Field(label, control.element, account.text(`${setup.name}_hint`) ?? "");
    if (account.isLocked(setup.name)) field.lock(t("form.locked"));
    control.element.addEventListener("input", () => field.clear());
    return { setup, control, field, saved: "" };
  }
}

/**
 * @param {SetupField} setup
 * @returns {Control} a control whose value is a string, or null if it is empty
 */
function makeControl({ type, isSecret }) {
  if (isSecret) return textControl({ ...NO_AUTOCORRECT, type: "password", autocomplete: "new-password" });
  if (type === "prose") return textControl({ dir: "auto" });
  if (type !== "switch") return textControl({ ...NO_AUTOCORRECT, inputMode: type === "number" ? "numeric" : type });
  const { element, get, set } = switchControl();
  return { element, get: () => String(get()), set: (value) => set(value === "true") };
}
