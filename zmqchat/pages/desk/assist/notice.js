/**
 * The line above the field with the model's progress or result, and the box below the answer with
 * a draft's sources or a translation back.
 *
 * @typedef {import("./request.js").AssistNotice} AssistNotice
 * @typedef {import("./changes.js").Change} Change
 */

import { getConnected } from "../../shell/connected.js";
import { button } from "../../shell/forms/parts.js";
import { byId, icon, make, setText, truncate } from "../../ui/dom.js";
import { currentLanguage, formatList, t } from "../../ui/i18n.js";
import { languageName } from "../../ui/languages.js";
import { chat, noteForm } from "../components.js";
import { isSeparate } from "../letters/open-letter.js";
import { chooseAnswerLanguage, showAnswer, summaries, translateAnswer, undo } from "./actions.js";
import { findRanges, getChange, getDeletedTranslation, listUnsupported } from "./changes.js";
import { openSource } from "./panels.js";
import { getProgress } from "./request.js";

const MAX_LISTED = 5;
const MAX_ITEM_CHARS = 60;

const [line, details] = [byId("assist-notice", HTMLElement), byId("assist-details", HTMLElement)];
const [field, note] = ["text", "note-text"].map((id) => byId(id, HTMLTextAreaElement));
let shownDetails = "";

export function showAssistNotice() {
  if (noteForm.text.trim() === "") summaries.delete(chat.name);
  const notice = findNotice();
  if (notice === null && line.contains(document.activeElement)) chat.composer.focus();
  line.hidden = notice === null;
  line.dataset.state = notice?.state ?? "";
  setText(byId("assist-text", HTMLElement), notice?.text ?? "");
  const warning = showUnsupported(notice?.unsupported ?? []);
  setText(byId("assist-status", HTMLElement), notice ? `${notice.text} ${warning}` : "");
  for (const [index, id] of ["assist-first", "assist-second"].entries()) {
    const [element, action] = [byId(id, HTMLElement), notice?.actions[index]];
    element.hidden = !action;
    setText(element, action ? t(action[0]) : "");
    // The second click of a double click would hit the next notice's button.
    element.onclick = ({ detail }) => void (detail > 1 || action?.[1]());
  }
  showDetails(getChange(chat.composer));
}

/** @returns {AssistNotice | null} */
function findNotice() {
  if (chat.name === null || isSeparate()) return null;
  const progress = getProgress();
  const output = noteForm.mode.isOn ? summaries.get(chat.name) : getChange(chat.composer);
  if (!output) return progress ?? offerOriginal();
  const unsupported = listUnsupported(output, getField().value);
  if (progress) return { ...progress, unsupported };
  const { text, actions } = describeResult();
  const omission = output.partial ? ` ${t("assist.partial")}` : "";
  return { state: "done", text: text + omission, actions, unsupported };
}

/** @returns {AssistNotice | null} */
function offerOriginal() {
  const change = getDeletedTranslation(chat.composer);
  if (!change || noteForm.mode.isOn) return null;
  const text = t("assist.translated", { language: languageName(change.language ?? "") });
  return { state: "done", text, actions: [["assist.my_text", () => showAnswer(change.before)]] };
}

/** @returns {Pick<AssistNotice, "text" | "actions">} */
function describeResult() {
  if (noteForm.mode.isOn) return { text: t("assist.summarised"), actions: [] };
  const { kind, language } = getChange(chat.composer) ?? {};
  const isDraft = kind === "draft";
  /** @type {AssistNotice["actions"]} */
  const actions = [[isDraft ? "assist.undo_draft" : "assist.my_text", undo]];
  if (getConnected("assist"))
    actions.push(
      isDraft
        ? ["assist.translate", translateAnswer]
        : ["assist.other_language", chooseAnswerLanguage],
    );
  if (isDraft) return { text: t("assist.drafted"), actions };
  return { text: t("assist.translated", { language: languageName(language ?? "") }), actions };
}

/**
 * @param {string[]} items
 * @returns {string} the warning
 */
function showUnsupported(items) {
  const listed = items.slice(0, MAX_LISTED).map((one) =>
    t("bell.quote", {
      text: truncate(one, MAX_ITEM_CHARS),
    }),
  );
  if (items.length > MAX_LISTED) listed.push("…");
  const hasSources = noteForm.mode.isOn || chat.composer.origin?.generated;
  const key = hasSources ? "assist.check" : "assist.check_translation";
  const warning = items.length > 0 ? t(key, { items: formatList(listed) }) : "";
  const element = byId("assist-check", HTMLElement);
  element.hidden = warning === "";
  element.onclick = () => selectNext(getField(), items);
  setText(element, warning);
  return warning;
}

/**
 * @param {HTMLTextAreaElement} target
 * @param {string[]} items
 */
function selectNext(target, items) {
  const ranges = items.flatMap((one) => findRanges(target.value, one));
  ranges.sort(([left], [right]) => left - right);
  const range = ranges.find(([start]) => start >= target.selectionEnd) ?? ranges[0];
  if (range) target.setSelectionRange(range[0], range[1]);
  target.focus();
}

function getField() {
  return noteForm.mode.isOn ? note : field;
}

/** @param {Change | undefined} change */
function showDetails(change) {
  const [sources, back] = [change?.sources, change?.text === field.value ? change.back : ""];
  const key = JSON.stringify([sources, back, currentLanguage()]);
  if (key === shownDetails) return;
  shownDetails = key;
  details.hidden = !sources && !back;
  if (back) details.replaceChildren(make("small", "", t("assist.back")), makeParagraph(back));
  else details.replaceChildren(...(sources ? listSources(sources) : []));
}

/** @param {string} text */
function makeParagraph(text) {
  return Object.assign(make("p", "", text), { dir: "auto" });
}

/** @param {import("./changes.js").Source[]} sources */
function listSources(sources) {
  const buttons = sources.map((source) => {
    const element = button(make("bdi", "", source.title), () => openSource(source), "quiet");
    element.prepend(icon("replies"));
    return element;
  });
  const label = t(sources.length > 0 ? "assist.sources" : "assist.no_sources");
  return [make("small", "", label), ...buttons];
}
