/** The error for a refused note or scheduled message, whose text returns to its author. */

import { describeError, describeErrorCode } from "../../net/failures.js";
import { t, translateIfKnown } from "../../ui/i18n.js";

/** @param {import("../../client/rest.js").Refused} refusal */
export function describeKeptText(refusal) {
  const { code } = refusal;
  const text = describeError(refusal);
  if (code === "erased") return text; // erasure deletes the text too
  // The general advice is to reload the page, which suggests that the text is lost.
  const isGeneral = text === translateIfKnown(`refused.advice.${code}`);
  return t("pending.kept", { reason: isGeneral ? describeErrorCode(code, refusal.message) : text });
}
