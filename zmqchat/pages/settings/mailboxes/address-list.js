/** A card with a list of addresses, and a field that adds one. */

import { attempt, enqueue } from "../../shell/forms/api.js";
import { input, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { formCard, hint, iconButton, liveRegion, setAriaLabel } from "../../shell/forms/parts.js";
import { make, makeAddress } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

const MAX_ADDRESS_CHARS = 254;

export class AddressList {
  list = make("ul", "address-list");
  field = input({
    ...NO_AUTOCORRECT,
    inputMode: "email",
    maxLength: MAX_ADDRESS_CHARS,
    required: true,
  });
  form = make("form", "form-row", this.field, make("button", "light", t("mailbox.add")));
  #errorLabel = liveRegion("field-problem", "alert");
  #describe;

  /**
   * @param {{title: string, help: string, label: string}} texts
   * @param {(address: string) => Promise<void>} add
   * @param {(error: unknown) => string} describe
   */
  constructor({ title, help, label }, add, describe) {
    this.#describe = describe;
    setAriaLabel(this.field, label).placeholder = label;
    this.form.addEventListener("submit", async (event) => {
      event.preventDefault();
      const { value } = this.field;
      const isAdded = await this.run(() => add(value.trim()));
      if (isAdded && this.field.value === value) this.field.value = "";
    });
    this.element = formCard(title, hint(help), this.list, this.form, this.#errorLabel);
  }

  /** @param {() => Promise<unknown>} request runs after the earlier ones; its error is shown */
  run(request) {
    return attempt(this.#errorLabel, () => enqueue(request), this.#describe);
  }

  /**
   * @param {string} address
   * @param {(() => Promise<void>) | null} remove
   * @param {...Node} controls
   */
  makeRow(address, remove, ...controls) {
    const row = make("li", "", makeAddress(address), ...controls);
    if (!remove) return row;
    const onClick = async () => {
      await this.run(remove);
      if (document.activeElement === document.body) this.form.querySelector("button")?.focus();
    };
    row.append(iconButton("remove", t("mailbox.remove_address", { address }), onClick));
    return row;
  }
}
