/** Names the field whose value a search has found, in the palette and in the list. */

import { t } from "../../ui/i18n.js";
import { excerpt } from "./highlight.js";

const VALUE_CHARS = 40;

/**
 * Put the field before a result's text. Its warning comes first, where no row cuts it off.
 * @param {import("../state/matches.js").Match["field"]} field
 * @param {string} query
 * @param {(string | HTMLElement)[]} text
 */
export function prependField(field, query, text) {
  if (!field) return text;
  return [
    field.unverified ? `${t("details.unconfirmed")} · ` : "",
    t("people.preview", { name: field.name, text: "" }),
    ...excerpt(field.value, query, VALUE_CHARS),
    ...(text.some(Boolean) ? [" · ", ...text] : []),
  ];
}
