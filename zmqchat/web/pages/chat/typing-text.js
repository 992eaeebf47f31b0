/**
 * Formats typing and viewing indicators.
 *
 * @typedef {import("./typing.js").UserActivity} UserActivity
 */

import { currentLocale, t } from "../i18n.js";

/**
 * Text for agents: the customer's typing first, then the activity of colleagues.
 * @param {UserActivity[]} hints
 * @param {string} customer
 * @returns {string} "" if there is no activity
 */
export function typingText(hints, customer) {
  const others = hints.filter(({ user }) => user !== customer);
  const typing = others.filter((hint) => hint.typing);
  const viewing = others.filter((hint) => !hint.typing);
  const parts = [];
  if (hints.some(({ user }) => user === customer)) parts.push(t("typing.customer"));
  if (typing.length > 0) parts.push(t("typing.agents", { names: formatNames(typing) }));
  if (viewing.length > 0) parts.push(t("typing.looking", { names: formatNames(viewing) }));
  return parts.join(" · ");
}

/**
 * Text for the customer, which does not name the agent.
 * @param {UserActivity[]} hints
 */
export function deskTypingText(hints) {
  return hints.some(({ typing }) => typing) ? t("typing.desk") : "";
}

/** @param {UserActivity[]} hints */
function formatNames(hints) {
  const names = hints.map(({ shownName }) => shownName);
  return new Intl.ListFormat(currentLocale(), { type: "unit", style: "short" }).format(names);
}
