/** Quotes the message being replied to, in a bar above the message field. */

import { byId, icon, make } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { getQuote, makeQuote, updateQuote } from "./quote.js";

export class ReplyBar {
  onChanged = () => {};
  #quote = makeQuote("span");
  #cancel = make("button", "quiet", icon("remove"));
  #bar = make("div", "reply-bar", this.#quote, this.#cancel);
  /** @type {Map<string | null, number | undefined>} the quoted seq by conversation */
  #quotedSeqs = new Map();
  #chat;

  /** @param {import("./chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    const [form, field] = [byId("composer", HTMLElement), byId("text", HTMLElement)];
    this.#bar.hidden = true;
    this.#quote.id = "reply-quote";
    const descriptions = [this.#quote.id, field.getAttribute("aria-describedby")];
    field.setAttribute("aria-describedby", descriptions.join(" "));
    form.prepend(this.#bar);
    this.#cancel.type = "button";
    this.#cancel.addEventListener("click", () => {
      this.set(undefined);
      field.focus();
    });
    form.addEventListener("keydown", ({ key, defaultPrevented }) => {
      if (key === "Escape" && this.seq && !defaultPrevented) this.#cancel.click();
    });
  }

  /** @returns {number | undefined} */
  get seq() {
    return this.#quotedSeqs.get(this.#chat.name);
  }

  /** @param {number | undefined} seq the message to quote in the open conversation's draft */
  set(seq) {
    this.show(seq);
    this.#chat.saveDraft();
  }

  /**
   * Set the quote without saving the draft.
   * @param {number | undefined} seq
   * @param {string | null} [conversation]
   */
  show(seq, conversation = this.#chat.name) {
    this.#quotedSeqs.set(conversation, seq);
    this.render();
    if (conversation === this.#chat.name) this.onChanged();
  }

  render() {
    const quote = getQuote(this.seq, this.#chat.view);
    if (quote === null && this.#bar.hidden) return;
    this.#bar.hidden = quote === null;
    const author = quote ? t("message.replying") : "";
    updateQuote(this.#quote, { seq: 0, text: "", ...quote, author });
    this.#cancel.setAttribute("aria-label", t("message.cancel_reply"));
  }
}
