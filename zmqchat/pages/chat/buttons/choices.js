/** Adds the chat's own buttons to a bot's. */

import { t } from "../../ui/i18n.js";

const ENGLISH = { solved: "that solved it", person: "talk to a person" };

/**
 * Return the labels. The chat's own come last, and replace a bot's buttons of the same name.
 * @param {string[]} buttons
 * @param {{solved: boolean, person: boolean}} exits which to add
 */
export function listChoices(buttons, exits) {
  let labels = buttons;
  for (const name of /** @type {const} */ (["solved", "person"])) {
    const label = t(name === "solved" ? "buttons.solved" : "buttons.person");
    const names = [label.toLowerCase(), ENGLISH[name]];
    const others = labels.filter((one) => !names.includes(one.toLowerCase()));
    if (exits[name] || others.length < labels.length) labels = [...others, label];
  }
  return labels;
}
