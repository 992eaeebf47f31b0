/**
 * The large figures at the top of both views.
 *
 * @typedef {import("../ui/i18n.js").Key} Key
 */

import { icon, make } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

/**
 * @param {HTMLElement} tile
 * @param {{name: Key, value: string, detail: string, trend?: number}} content
 */
export function fillTile(tile, { name, value, detail, trend = 0 }) {
  const figure = make("strong", "", value, icon("back"));
  tile.replaceChildren(make("span", "", t(name)), " ", figure, " ", make("span", "change", detail));
  tile.dataset.trend = String(trend);
}
