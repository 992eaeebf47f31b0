/** Adds the chat's own buttons to a bot's. */

import { t } from "../../ui/i18n.js";

// A bot may use the English labels in any customer's language.
const ENGLISH = { solved: /^that solved it$/i, person: /^talk to a person$/i };

/**
 * Return the labels. The chat's own come last, and replace a bot's buttons of the same name.
 * @param {string[]} buttons
 * @param {{solved: boolean, person: boolean}} exits which to add
 */
export function listChoices(buttons, exits) {
  let labels = buttons;
  for (const name of /** @type {const} */ (["solved", "person"])) {
    const label = t(name === "solved" ? "buttons.solved" : "buttons.person");
    const others = labels.filter(
      (one) => one.toLowerCase() !== label.toLowerCase() && !ENGLISH[name].test(one),
    );
    if (exits[name] || others.length < labels.length) labels = [...others, label];
  }
  return labels;
}
