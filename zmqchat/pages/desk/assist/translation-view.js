/**
 * Draws a translation below the text of a bubble or a letter.
 *
 * @typedef {{text: string, language: string | null, unsupported: string[]}} Translation
 *
 * @typedef {object} TranslationView
 * @property {Translation[]} parts a long e-mail has several
 * @property {boolean} isOffered whether a button replaces the translation
 * @property {(isShown: boolean) => void} onChoose
 */

import { focusRow } from "../../chat/row-focus.js";
import { make } from "../../ui/dom.js";
import { currentLanguage, formatList, isolate, t } from "../../ui/i18n.js";
import { languageName } from "../../ui/languages.js";
import { showsNodes } from "../../ui/unchanged.js";

/**
 * @param {HTMLElement} item
 * @param {TranslationView} view
 */
export function drawTranslation(item, view) {
  const shown = item.querySelector(".translation");
  const wanted = makeTranslation(view);
  const next = item.querySelector(":scope > :is(.mail-tools, .foot)");
  if (wanted && showsNodes(shown ? [shown] : [], [wanted]) && shown?.nextSibling === next) return;
  const hadFocus = shown?.contains(document.activeElement);
  shown?.remove();
  if (wanted) item.insertBefore(wanted, next);
  if (!hadFocus) return;
  if (wanted) wanted.querySelector("button")?.focus({ preventScroll: true });
  else focusRow(item);
}

/** @param {TranslationView} view */
function makeTranslation({ parts, isOffered, onChoose }) {
  if (parts.length === 0 && !isOffered) return null;
  const button = make("button", "quiet", t(isOffered ? "translation.show" : "translation.hide"));
  button.onclick = () => onChoose(isOffered);
  if (isOffered) return make("div", "translation", button);
  const [{ language }] = parts;
  const title = language
    ? t("translation.from", { language: languageName(language) })
    : t("translation.title");
  const text = make("bdi", "translated", parts.map((part) => part.text).join("\n"));
  text.lang = currentLanguage();
  return make("div", "translation", make("p", "", title, button), text, makeWarning(parts));
}

/** @param {Translation[]} parts */
function makeWarning(parts) {
  const found = [...new Set(parts.flatMap((part) => part.unsupported))];
  if (found.length === 0) return "";
  const values = formatList(found.map(isolate));
  return make("p", "translation-warning", t("translation.unsupported", { values }));
}
