/**
 * Lists the open conversation's pending and returned texts above the composer.
 *
 * @typedef {import("../../compose/pending-texts.js").PendingText} PendingText
 * @typedef {import("./scheduled-list.js").ScheduledMessage} ScheduledMessage
 */

import { newClientId } from "../../client/client-id.js";
import { announceChanges } from "../../ui/announcer.js";
import { byId, make, setText } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";
import { KeyedList } from "../../ui/keyed-list.js";
import { chat, noteForm, render, renderers } from "../components.js";
import { joinParts } from "../conversation/channels.js";
import { isSeparate } from "../letters/open-letter.js";

const QUICK_MS = 300; // a request that ends sooner shows no row

export function activatePendingList() {
  const list = make("ul", "scheduled");
  list.id = "pending-texts";
  announceChanges(list);
  byId("scheduled", HTMLElement).after(list);
  const rows = new KeyedList(list, {
    getKey: (text) => `${text.message.clientId} ${text.kind} ${text.isReturned}`,
    make: makeRow,
    update: updateRow,
  });
  const show = () => rows.show(noteForm.pending.all.filter(isListed));
  renderers.push(show);
  watchLanguage(show);
  noteForm.pending.watchers.add(show).add(render);
}

/**
 * Put a returned message back into the composer, unless that holds another text.
 * @param {string} clientId
 */
export function restoreIfFree(clientId) {
  const text = noteForm.pending.stored.find(clientId);
  if (!text?.isReturned) return;
  const isFree = isListed(text) && !isSeparate() && chat.composer.text.trim() === "";
  if (isFree) edit(text);
}

/** @param {PendingText} text */
function isListed({ conversation }) {
  return chat.name === conversation;
}

/** @param {PendingText} text it changes places with the text in its field */
function edit(text) {
  if (text.kind === "note") return noteForm.edit(text);
  const message = /** @type {ScheduledMessage} */ (text.message);
  if (chat.composer.letter) chat.showDraft(); // the letter stays a draft of its own
  setDraftAside(text.conversation);
  chat.restoreDraft(text.conversation, message);
  noteForm.pending.remove(message.clientId);
}

/** @param {string} conversation the open one */
function setDraftAside(conversation) {
  const { text: msg, origin } = chat.composer;
  if (msg.trim() === "") return;
  const replyTo = chat.replyBar.seq;
  const message = { clientId: newClientId(), msg, replyTo, generated: origin?.generated };
  noteForm.pending.keep({ kind: "schedule", conversation, message });
  chat.replyBar.set(undefined);
  chat.composer.replaceText("");
}

/** @param {PendingText} text */
function makeRow(text) {
  const { clientId, msg } = text.message;
  const words = Object.assign(make("bdi", "", msg), { title: msg });
  const row = make("li", "", make("span", "quote", make("strong"), words));
  if (text.isReturned) {
    const startEditing = () => {
      noteForm.mode.switchTo(text.kind === "note");
      edit(text);
    };
    const discard = () => {
      noteForm.pending.remove(clientId);
      chat.composer.focus();
    };
    row.append(makeButton(startEditing), makeButton(discard));
  } else {
    row.hidden = true;
    setTimeout(() => row.removeAttribute("hidden"), QUICK_MS);
  }
  return row;
}

/** @param {() => void} run */
function makeButton(run) {
  const button = make("button", "quiet");
  // The second click of a double click could hit the next row.
  button.addEventListener("click", ({ detail }) => detail > 1 || run());
  return button;
}

/**
 * @param {HTMLElement} row
 * @param {PendingText} text
 */
function updateRow(row, text) {
  const labels = [describeState(text), t("message.edit"), t("message.discard")];
  row.dataset.spoken = labels[0];
  for (const [index, part] of [...row.querySelectorAll("strong, button")].entries()) {
    setText(/** @type {HTMLElement} */ (part), labels[index]);
  }
}

/** @param {PendingText} text */
function describeState({ kind, isReturned }) {
  if (isReturned) return joinParts(kind === "note" && t("note.mode"), t("pending.returned"));
  if (kind === "note") return joinParts(t("note.mode"), t("message.sending"));
  return t(kind === "cancel" ? "pending.cancelling" : "pending.scheduling");
}
