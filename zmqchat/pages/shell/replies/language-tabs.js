/** Switches between the languages of a reply, and adds one. */

import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { knownLanguages, languageName } from "../../ui/languages.js";
import { button, setAriaLabel } from "../forms/parts.js";

export class LanguageTabs {
  #tabs = make("div", "reply-tabs");
  #more = button(t("replies.other_language"), () => this.#offerLanguages(), "quiet");
  element = make("div", "reply-languages", this.#tabs, this.#more);
  #onChoose;

  /** @param {(language: string) => void} onChoose */
  constructor(onChoose) {
    this.#onChoose = onChoose;
  }

  /**
   * @param {string[]} languages
   * @param {string} current
   * @param {(language: string) => boolean} isOlder
   */
  show(languages, current, isOlder) {
    const tabs = [...new Set([...languages, current])].map((language) => {
      const tab = button(languageName(language), () => this.#onChoose(language), "quiet");
      if (isOlder(language)) tab.append(" ", make("small", "reply-flag", t("replies.older")));
      tab.setAttribute("aria-pressed", String(language === current));
      return tab;
    });
    this.#tabs.replaceChildren(...tabs);
    this.element.replaceChildren(this.#tabs, this.#more);
  }

  #offerLanguages() {
    const label = t("replies.other_language");
    const options = knownLanguages().map(({ tag, name }) => new Option(name, tag.toLowerCase()));
    const menu = setAriaLabel(make("select", "", new Option(label, ""), ...options), label);
    // A button is needed because the menu fires "change" on every arrow key press.
    const add = button(t("replies.add_language"), () => (menu.value ? this.#onChoose(menu.value) : menu.focus()));
    this.#more.replaceWith(make("div", "reply-row", menu, add));
    menu.focus();
  }
}
