/**
 * Formats typing and viewing indicators.
 *
 * @typedef {import("./typing.js").Hint} Hint
 */

import { localeInUse, say } from "../i18n.js";

/**
 * Text for agents: the customer's typing first, then the activity of colleagues.
 * @param {Hint[]} hints
 * @param {string} customer
 * @returns {string} "" if there is no activity
 */
export function hintWords(hints, customer) {
  const others = hints.filter(({ user }) => user !== customer);
  const typing = others.filter((hint) => hint.typing);
  const viewing = others.filter((hint) => !hint.typing);
  const parts = [];
  if (hints.some(({ user }) => user === customer)) parts.push(say("typing.customer"));
  if (typing.length > 0) parts.push(say("typing.agents", { names: formatNames(typing) }));
  if (viewing.length > 0) parts.push(say("typing.looking", { names: formatNames(viewing) }));
  return parts.join(" · ");
}

/**
 * Text for the customer, which does not name the agent.
 * @param {Hint[]} hints
 */
export function deskTypingText(hints) {
  return hints.some(({ typing }) => typing) ? say("typing.desk") : "";
}

/** @param {Hint[]} hints */
function formatNames(hints) {
  const names = hints.map(({ shownName }) => shownName);
  return new Intl.ListFormat(localeInUse(), { type: "unit", style: "short" }).format(names);
}
