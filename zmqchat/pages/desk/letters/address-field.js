/** A row of recipients. Typed or pasted addresses become buttons, which remove them again. */

import { api } from "../../chat/session.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { button, setAriaLabel } from "../../shell/forms/parts.js";
import { byId, icon, make, makeAddress, replaceElement } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

export const MAX_COPIES = 10;
export const ADDRESS = /^[^\s@<>,;"]+@[^\s@<>,;"]+\.[^\s@<>,;".]+$/;
// As mail programs copy it: Ann <ann@shop.example>, or "Berg, Ann" <ann@shop.example>
const WITH_NAME = /(?:"[^"]*"\s*|(?:^|[,;])[^@<>;"]*)<([^<>]*)>/g;

async function loadSuggestions() {
  const addresses = (await api.get("/api/letter-recipients")).data;
  byId("letter-known", HTMLElement).replaceChildren(...addresses.map((one) => new Option("", one)));
}

export class AddressField {
  input;
  #onChanged;
  /** @type {string[]} */
  #addresses = [];

  /**
   * @param {string} id the input, which follows the element for the buttons
   * @param {(addresses: string[]) => void} onChanged
   */
  constructor(id, onChanged) {
    this.input = byId(id, HTMLInputElement);
    this.#onChanged = onChanged;
    this.input.addEventListener("focus", () => loadSuggestions().catch(rethrowUnexpected));
    this.input.addEventListener("blur", () => this.commit());
    this.input.addEventListener("input", () => {
      this.input.removeAttribute("aria-invalid");
      if (/@.*[,;]$/.test(this.input.value)) this.commit();
    });
    this.input.addEventListener("keydown", ({ key, repeat }) => {
      const removes = key === "Backspace" && !repeat && this.input.value === "";
      if (removes && this.#addresses.length > 0) onChanged(this.#addresses.slice(0, -1));
    });
  }

  /** Add the typed addresses. Return why they stay in the input, or "". */
  commit() {
    const text = this.input.value.replace(WITH_NAME, " $1 ").toLowerCase();
    const typed = text.split(/[\s,;]+/).filter(Boolean);
    const all = [...new Set([...this.#addresses, ...typed])];
    const isValid = typed.every((one) => ADDRESS.test(one));
    if (!isValid || (typed.length > 0 && all.length > MAX_COPIES)) {
      this.input.setAttribute("aria-invalid", "true");
      return isValid ? t("letter.too_many", { most: MAX_COPIES }) : t("customer.bad_email");
    }
    this.input.value = "";
    if (typed.length > 0) this.#onChanged(all);
    return "";
  }

  /**
   * @param {string[]} addresses
   * @param {string[]} [offered] one click adds them
   */
  show(addresses, offered = []) {
    this.#addresses = addresses;
    const buttons = [...new Set([...addresses, ...offered])].map((one) => this.#makeButton(one));
    const shown = /** @type {Element} */ (this.input.previousElementSibling);
    replaceElement(shown, make("span", "recipients", ...buttons));
  }

  /** @param {string} address */
  #makeButton(address) {
    const isOffered = !this.#addresses.includes(address);
    const toggle = () => {
      const others = this.#addresses.filter((one) => one !== address);
      this.input.focus();
      this.#onChanged(isOffered ? [...others, address] : others);
    };
    if (isOffered) return button(t("letter.add", { address }), toggle, "quiet");
    const element = button(makeAddress(address), toggle);
    element.className = "recipient";
    element.append(icon("remove"));
    return setAriaLabel(element, t("files.remove", { name: address }));
  }
}
