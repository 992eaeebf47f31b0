/** Says what a card leaves out, and offers the original. */

import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { listPlacedFiles, NOT_LOADED } from "./layout.js";
import { openOriginal } from "./original.js";

/**
 * @param {import("./cards.js").MailCard} card
 * @param {import("./layout.js").Layout | null} layout
 * @returns {{above: HTMLElement[], below: HTMLElement[]}} relative to the text
 */
export function makeOmissions({ mail, parts, path }, layout) {
  if (!mail || parts[0].withdrawn) return { above: [], below: [] };
  const button = make("button", "quiet", t("email.original"));
  button.classList.add("view-original");
  button.onclick = () => openOriginal(mail, path);
  const buttons = mail.hasOriginal ? [button] : [];
  const files = layout ? listPlacedFiles(layout) : [];
  // In an older mail, only the layout has the number.
  const count = mail.omittedPictures || files.filter((file) => file === NOT_LOADED).length;
  const notes = count > 0 ? [make("span", "omitted-pictures", t("email.omitted", { count }))] : [];
  if (mail.marks === "lost" || (mail.marks === "in_layout" && !layout)) {
    const line = make("p", "lost-marks", t("email.lost_marks"), " ", ...buttons);
    return { above: [line], below: notes };
  }
  const lacksPictures = count > 0 || mail.repeatedPictures?.length || files.some((one) => one < 0);
  const mayShowMore = mail.hasFolded || lacksPictures || (!layout && !mail.plain);
  return { above: [], below: mayShowMore ? [...notes, ...buttons] : [] };
}
