/**
 * The actions that put the model's text into the answer or the note. None of them sends anything.
 *
 * @typedef {import("./changes.js").Answer} Answer
 * @typedef {import("./request.js").AssistNotice} AssistNotice
 */

import { toWellFormed } from "../../client/protocol.js";
import { Refused } from "../../client/rest.js";
import { confirmDialog } from "../../ui/dialog.js";
import { byId } from "../../ui/dom.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { actionPause, chat, noteForm } from "../components.js";
import { answerChanged, conversationErased } from "../state/signals.js";
import { expand, getOpenLetter, isSeparate } from "../letters/open-letter.js";
import {
  addDraft,
  addSummary,
  getChange,
  replaceByTranslation,
  undoChange,
  undoIfUnedited,
} from "./changes.js";
import { openLanguagePanel } from "./panels.js";
import { askModel, Task } from "./request.js";
import { translations } from "./translations.js";

const field = byId("text", HTMLTextAreaElement);
const [writing, translating] = [new Task(), new Task()];
/** @type {Map<string | null, string>} by conversation */
const chosenLanguages = new Map();
/** @type {Map<string | null, import("./changes.js").ModelOutput>} in unsaved notes, by conversation */
export const summaries = new Map();

conversationErased.subscribe((name) => void summaries.delete(name));
answerChanged.subscribe(() => {
  if (translating.notice && (isSeparate() || field.value.trim() === "")) translating.cancel();
});

/** Return the language to translate into; undefined lets the model name it. */
export function getAnswerLanguage() {
  return chosenLanguages.get(chat.name) ?? translations.language ?? undefined;
}

export function draftAnswer() {
  noteForm.mode.show(false);
  write("draft", "assist.drafting", (output) => showAnswer(addDraft(readAnswer(), output)));
}

export function summarise() {
  write("summary", "assist.summarising", (output) => {
    summaries.set(chat.name, addSummary(summaries.get(chat.name), output));
    noteForm.append(output.text);
  });
}

export function translateAnswer() {
  writing.cancel();
  noteForm.mode.show(false);
  chat.composer.focus();
  translating.run("assist.translating", (signal) => translate(signal).catch(offerLanguages));
}

export function chooseAnswerLanguage() {
  const { name } = chat;
  openLanguagePanel(getChange(chat.composer)?.language, (tag) => {
    chosenLanguages.set(name, tag);
    if (name === chat.name) translateAnswer();
  });
}

/** Undo the draft or translation. Ask first if the agent's edits would be lost. */
export async function undo() {
  const [undone, change] = [undoChange(chat.composer), getChange(chat.composer)];
  if (undone) return showAnswer(undone);
  const answers = { yes: t("new_mail.discard"), no: t("message.cancel"), isDestructive: true };
  const isConfirmed = await confirmDialog(t("assist.discard_edits"), answers);
  if (isConfirmed && change && change === getChange(chat.composer)) showAnswer(change.before);
}

/**
 * @param {"draft" | "summary"} action
 * @param {import("../../ui/i18n.js").Key} label
 * @param {(output: import("./changes.js").ModelOutput) => void} insert
 */
function write(action, label, insert) {
  translating.cancel();
  chat.composer.focus();
  writing.run(label, async (signal) => {
    const fields = describeFields();
    const output = await askModel(chat.name ?? "", action, { language: currentLanguage() }, signal);
    if (!signal.aborted) return insertOrOffer(writing, fields, () => insert(output));
  });
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<AssistNotice | void>}
 */
async function translate(signal) {
  const [fields, answer] = [describeFields(), readAnswer()];
  const original = undoIfUnedited("translation", answer);
  const languages = { language: getAnswerLanguage(), agentLanguage: currentLanguage() };
  const body = { text: toWellFormed(original.text), ...languages };
  const output = await askModel(chat.name ?? "", "answer", body, signal);
  if (signal.aborted) return;
  const insert = () => {
    if (field.value === answer.text) showAnswer(replaceByTranslation(original, output));
    else translateAnswer();
  };
  if (field.value === answer.text) return insertOrOffer(translating, fields, insert);
  return makeOffer(translating, t("assist.text_changed"), ["message.retry", translateAnswer]);
}

/** @param {unknown} error rethrown unless the customer's language is unknown */
function offerLanguages(error) {
  if (!(error instanceof Refused && error.data?.reason === "language_unknown")) throw error;
  const text = t("assist.no_language");
  return makeOffer(translating, text, ["assist.choose_language", chooseAnswerLanguage]);
}

/**
 * Insert a result, unless that would interrupt the agent.
 * @param {Task} task
 * @param {string} fields as they were at the time of the request
 * @param {() => void} insert
 */
function insertOrOffer(task, fields, insert) {
  const elsewhere = document.querySelector(
    "dialog[open],:is(input,select,textarea):not(#text,#note-text):focus",
  );
  if (fields !== describeFields() || elsewhere)
    return makeOffer(task, t("assist.ready"), ["assist.insert", insert]);
  if (chat.composer.hasContent) actionPause.start(true); // Enter may be meant for the previous text
  return insert();
}

/**
 * @param {Task} task
 * @param {string} text
 * @param {import("./request.js").NoticeAction} action
 * @returns {AssistNotice}
 */
function makeOffer(task, text, [label, run]) {
  const accept = () => {
    task.cancel();
    run();
  };
  return {
    state: "ready",
    text,
    actions: [
      [label, accept],
      ["message.cancel", () => task.cancel()],
    ],
  };
}

function describeFields() {
  const { text: note, mode } = noteForm;
  return JSON.stringify([field.value, isSeparate(), note, mode.isOn]);
}

/** @returns {Answer} */
function readAnswer() {
  const { text, origin } = chat.composer;
  return { text, origin };
}

/** @param {Answer} answer */
export function showAnswer({ text, origin }) {
  noteForm.mode.show(false);
  expand(getOpenLetter() !== null);
  chat.composer.origin = origin;
  chat.composer.replaceText(text);
}
