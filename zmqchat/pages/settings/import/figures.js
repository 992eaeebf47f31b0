/** Large numbers and sizes, and the progress bar of uploads and runs. */

import { hint, row, setAriaLabel } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { currentLocale, t } from "../../ui/i18n.js";

/**
 * @param {number} number
 * @param {Intl.NumberFormatOptions} [options]
 */
export function formatNumber(number, options) {
  return number.toLocaleString(currentLocale(), options);
}

/** @param {number} bytes */
export function formatLargeSize(bytes) {
  const [amount, unit] = bytes < 1e9 ? [Math.max(bytes / 1e6, 0.1), "megabyte"] : [bytes / 1e9, "gigabyte"];
  return formatNumber(amount, { style: "unit", unit, maximumFractionDigits: 1 });
}

export class ProgressBar {
  #percentage = make("strong");
  #note = hint();
  #bar = setAriaLabel(make("progress"), t("import.title"));
  element = make("div", "import-progress", row(this.#percentage, this.#note), this.#bar);

  /**
   * @param {number | null} fraction null if the total is unknown
   * @param {string} note
   */
  show(fraction, note) {
    if (fraction === null) this.#bar.removeAttribute("value");
    else this.#bar.value = fraction;
    const shown = Math.min(this.#bar.value, 0.99); // rounding must not claim that it is complete
    setText(this.#percentage, fraction === null ? "" : formatNumber(shown, { style: "percent" }));
    setText(this.#note, note);
  }
}
