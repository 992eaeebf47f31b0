/**
 * The addresses of a site, each with the time when the chat was last seen there.
 *
 * @typedef {{origin: string, seenAt: string}} Sighting
 */

import { input, notifyChange, NO_AUTOCORRECT } from "../forms/controls.js";
import { button, iconButton, labelled, row } from "../forms/parts.js";
import { icon, make, setText } from "../ui/dom.js";
import { t } from "../i18n.js";
import { timeAgo } from "./formats.js";

/**
 * @param {HTMLElement} line
 * @param {Sighting | undefined} sighting
 * @param {string} fallback
 */
export function showLastSeen(line, sighting, fallback) {
  line.dataset["tone"] = sighting ? "good" : "";
  setText(line, sighting ? t("website.seen", { time: timeAgo(sighting.seenAt) }) : fallback);
}

/**
 * @param {string[]} addresses raw input, which may have commas instead of dots, or several
 *   addresses in one field
 */
export function correctAddresses(addresses) {
  return addresses.flatMap((text) => text.split(/,\s+/)).map((text) => text.replaceAll(",", "."));
}

export function addressesControl() {
  const list = make("div", "addresses");
  const add = button(t("website.add_address"), () => addRow().focus(), "quiet");
  add.prepend(icon("add"));
  const element = make("div", "", list, row(add));
  const getInputs = () => [...list.querySelectorAll("input")];
  const get = () => getInputs().map((box) => box.value.trim()).filter(Boolean);
  return { element, get, set, showLastSeens };

  function addRow() {
    const box = input({ ...NO_AUTOCORRECT, inputMode: "url", placeholder: "www.shop.example" });
    const remove = iconButton("remove", t("website.remove_address"), () => {
      entry.remove();
      add.focus();
      notifyChange(element);
    });
    const controls = row(labelled(box, t("website.address")), remove);
    const entry = make("div", "", controls, make("p", "state-line"));
    list.append(entry);
    return box;
  }

  /** @param {string[]} origins */
  function set(origins) {
    // Reuse the rows: a save often completes while the user is already in the next one.
    const filled = getInputs().filter((box) => box.value.trim());
    for (const origin of origins) {
      const box = filled.shift() ?? getInputs().find(({ value }) => !value) ?? addRow();
      if (box.value !== origin) box.value = origin;
    }
    for (const box of filled) box.closest(".addresses>*")?.remove();
    if (getInputs().length === 0) addRow();
  }

  /**
   * @param {string[]} origins the stored origins
   * @param {Sighting[]} sightings
   */
  function showLastSeens(origins, sightings) {
    const lines = list.querySelectorAll("p");
    getInputs().forEach(({ value }, index) => {
      const sighting = sightings.find(({ origin }) => origin === value);
      const unsaved = origins.length === 0 ? t("website.no_address") : "";
      showLastSeen(lines[index], sighting, origins.includes(value) ? t("website.unseen") : unsaved);
    });
  }
}
