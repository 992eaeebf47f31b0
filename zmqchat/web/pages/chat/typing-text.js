/**
 * What others do in a conversation, in words.
 *
 * @typedef {import("./typing.js").Hint} Hint
 */

import { localeInUse, say } from "../i18n.js";

/**
 * For agents: the customer's typing first, then what colleagues do.
 * @param {Hint[]} hints
 * @param {string} customer
 * @returns {string} "" for nothing
 */
export function hintWords(hints, customer) {
  const others = hints.filter(({ user }) => user !== customer);
  const typing = others.filter((hint) => hint.typing);
  const looking = others.filter((hint) => !hint.typing);
  const parts = [];
  if (hints.some(({ user }) => user === customer)) parts.push(say("typing.customer"));
  if (typing.length > 0) parts.push(say("typing.agents", { names: listed(typing) }));
  if (looking.length > 0) parts.push(say("typing.looking", { names: listed(looking) }));
  return parts.join(" · ");
}

/**
 * For the customer, who is not told which agent it is.
 * @param {Hint[]} hints
 */
export function deskHintWords(hints) {
  return hints.some(({ typing }) => typing) ? say("typing.desk") : "";
}

/** @param {Hint[]} hints */
function listed(hints) {
  const names = hints.map(({ shownName }) => shownName);
  return new Intl.ListFormat(localeInUse(), { type: "unit", style: "short" }).format(names);
}
