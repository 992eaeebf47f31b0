/**
 * Blocks a message that is probably not meant for the customer: a "/" search for a saved reply, a
 * blank, or a mention of a colleague. Sending it anyway requires a button click, because agents may
 * press Enter twice out of habit.
 */

import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { chat, getMentionable, noteForm, replies } from "../components.js";
import { selectBlank } from "./blanks.js";
import { hasMention } from "./mention-text.js";

export class InternalTextGuard {
  #notice = byId("internal", HTMLElement);
  #noteButton = byId("internal-note", HTMLElement);
  #confirmedText = "";
  #blockedText = "";

  constructor() {
    this.#noteButton.addEventListener("click", moveToNote);
    byId("note-mode", HTMLElement).addEventListener("click", () => {
      if (noteForm.mode.isOn && hasMention(chat.composer.text, getMentionable())) moveToNote();
    });
    byId("internal-send", HTMLElement).addEventListener("click", () => {
      this.#confirmedText = chat.composer.text;
      chat.composer.send();
      chat.composer.focus();
    });
  }

  maySend() {
    const { text } = chat.composer;
    const isMention = hasMention(text, getMentionable());
    const checked = this.#isContinued ? [text, this.#blockedText] : [text];
    const isSearch = checked.some((one) => replies.isSearch(one));
    const hasBlank = selectBlank(byId("text", HTMLTextAreaElement));
    const isBlocked = text !== this.#confirmedText && (isMention || isSearch || hasBlank);
    const unfinished = hasBlank ? "composer.has_blank" : "composer.is_command";
    const reason = t(isMention ? "composer.is_mention" : unfinished);
    this.#blockedText = isBlocked ? this.#blockedText || text : "";
    this.#notice.hidden = !isBlocked;
    this.#noteButton.hidden = !isMention;
    setText(byId("internal-reason", HTMLElement), isBlocked ? reason : "");
    return !isBlocked;
  }

  /** Whether she has only typed on after the blocked text, perhaps believing that it was sent. */
  get #isContinued() {
    return this.#blockedText !== "" && chat.composer.text.startsWith(this.#blockedText);
  }

  reset() {
    this.#confirmedText = "";
    if (this.#isContinued) return;
    this.#blockedText = "";
    this.#notice.hidden = true;
  }
}

function moveToNote() {
  const { text } = chat.composer;
  chat.composer.replaceText("");
  noteForm.append(text);
}
