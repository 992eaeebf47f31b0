/**
 * Edits the draft of one reply, and saves, publishes or deletes it.
 *
 * @typedef {import("./library.js").Draft} Draft
 *
 * @typedef {object} Listeners
 * @property {() => void} onChanged
 * @property {(previousId: string) => unknown} onSaved
 * @property {() => void} onRemoved
 */

import { Refused } from "../../client/rest.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { languageName } from "../../ui/languages.js";
import { button, externalLink, liveRegion, setAriaLabel } from "../forms/parts.js";
import { LanguageTabs } from "./language-tabs.js";
import { isOlder, titleOf } from "./library.js";
import { Placement } from "./placement.js";
import { showProblemOf } from "./problems.js";
import { Questions } from "./questions.js";
import { makeTitleField } from "./sections.js";
import { TextField } from "./text-field.js";
import { Translator } from "./translator.js";

export class ReplyForm {
  title = makeTitleField(t("replies.title_label"), "");
  errorLabel = liveRegion("problem", "alert");
  #tabs = new LanguageTabs((language) => this.#switchTo(language));
  #status = Object.assign(liveRegion("reply-status"), { tabIndex: -1 });
  #view = externalLink(t("replies.view"), "");
  #conflict = make("div", "reply-conflict");
  #buttons = {
    save: button(t("replies.save"), () => this.#save(false), ""),
    publish: button(t("replies.publish"), () => this.#save(true)),
    update: button(t("replies.publish_changes"), () => this.#save(true), ""),
    unpublish: button(t("replies.unpublish"), () => this.#save(false), "quiet"),
    discard: button(t("replies.discard"), () => this.#discard(), "quiet"),
    remove: button(t("replies.delete"), () => this.#delete(), "quiet"),
  };
  #library;
  #listeners;
  #text;
  #translator;
  #questions;
  #placement;
  #language = "";
  #lastSave = Promise.resolve();

  /**
   * @param {import("./library.js").Library} library
   * @param {Listeners} listeners
   */
  constructor(library, listeners) {
    this.#library = library;
    this.#listeners = listeners;
    this.#text = new TextField(library.mayUpload, this.errorLabel);
    this.#translator = new Translator(library, this.title, this.#text.field);
    this.#questions = new Questions(library, this.errorLabel);
    this.#placement = new Placement(library);
    this.draft = library.openDraft("");
    const body = make("div", "reply-body", this.title, this.#text.element, this.#questions.element, this.#placement.element);
    body.prepend(this.#translator.element);
    const state = make("div", "reply-row", this.#status, this.#view);
    const buttons = make("div", "reply-row", ...Object.values(this.#buttons));
    // The second click of a double click could hit "Unpublish", which the first one has revealed.
    buttons.addEventListener("click", (event) => event.detail > 1 && event.stopPropagation(), { capture: true });
    const footer = make("div", "reply-footer", this.errorLabel, this.#conflict, state, buttons);
    this.element = make("div", "reply-form", this.#tabs.element, body, footer);
    body.addEventListener("input", () => this.#onInput());
  }

  /** @param {Draft} draft */
  open(draft) {
    const { languages } = this.#library;
    const written = Object.keys({ ...draft.fields.texts, ...draft.fields.titles });
    if (draft.id !== this.draft.id) this.#language = languages.find((tag) => written.includes(tag)) ?? written[0] ?? languages[0];
    this.draft = draft;
    this.#clearProblems();
    this.#show();
  }

  reloadExamples() {
    this.#questions.reload();
  }

  close() {
    this.#questions.close();
  }

  get #reply() {
    return this.#library.find(this.draft.id);
  }

  get #isReadOnly() {
    return Boolean(this.#reply?.public) && !this.#library.mayPublish;
  }

  /** @param {string} language */
  #switchTo(language) {
    this.#language = language;
    this.#show();
    this.title.focus();
  }

  #show() {
    const [{ id, fields }, language, isReadOnly] = [this.draft, this.#language, this.#isReadOnly];
    const { languages } = this.#library;
    const written = Object.keys({ ...fields.texts, ...fields.titles });
    this.#tabs.show([...languages, ...written], language, (tag) => isOlder(this.#reply, tag, languages[0]));
    this.title.value = fields.titles[language] ?? "";
    this.title.placeholder = titleOf(fields) || t("replies.title_label");
    this.title.lang = this.#text.field.lang = language;
    this.title.readOnly = this.#questions.field.readOnly = isReadOnly;
    setAriaLabel(this.#text.field, t("replies.text", { language: languageName(language) }));
    this.#text.show(fields.texts[language] ?? "", { subject: id + language, isArticle: Boolean(this.#reply?.public), isReadOnly });
    const needsTranslation = !fields.texts[language] || isOlder(this.#reply, language, languages[0]);
    const original = [...languages, ...written].find((tag) => needsTranslation && tag !== language && fields.texts[tag]);
    this.#text.showOriginal(original, fields.texts);
    const job = original ? { title: fields.titles[original] ?? "", text: fields.texts[original], language } : null;
    this.#translator.show(id + language, isReadOnly ? null : job);
    this.#questions.show(this.draft);
    this.#placement.show(this.draft, language);
    this.#showState();
  }

  #showState() {
    const [reply, isChanged, { mayPublish }] = [this.#reply, this.#library.isChanged(this.draft), this.#library];
    const { save, publish, update, unpublish, discard, remove } = this.#buttons;
    const isPublic = reply?.public ?? false;
    save.hidden = isPublic;
    publish.hidden = isPublic || !mayPublish;
    update.hidden = unpublish.hidden = !isPublic || !mayPublish;
    save.disabled = update.disabled = discard.hidden = !isChanged;
    remove.hidden = !reply || isChanged || this.#isReadOnly;
    this.#view.hidden = !isPublic;
    if (reply) this.#view.href = "/help?" + new URLSearchParams({ article: reply.slug, lang: this.#language });
    this.#status.classList.toggle("reply-flag", isChanged);
    setText(this.#status, t(this.#describeState(isChanged)));
  }

  /** @param {boolean} isChanged */
  #describeState(isChanged) {
    if (this.#isReadOnly) return "replies.state_locked";
    if (this.#reply?.public) return isChanged ? "replies.state_edited" : "replies.state_public";
    if (isChanged) return "replies.state_draft";
    return this.#reply ? "replies.state_private" : "replies.state_new";
  }

  #onInput() {
    const { fields } = this.draft;
    setTranslation(fields.titles, this.#language, this.title.value);
    setTranslation(fields.texts, this.#language, this.#text.value);
    fields.questions = this.#questions.value;
    this.#library.storeDraft(this.draft);
    this.#showState();
    this.#listeners.onChanged();
  }

  #clearProblems() {
    setText(this.errorLabel, "");
    this.#conflict.replaceChildren();
  }

  /** The server would delete a reply without a text. */
  #checkComplete() {
    const [hasTitle, hasText] = [titleOf(this.draft.fields), Object.keys(this.draft.fields.texts).length > 0];
    if (hasTitle && hasText) return true;
    setText(this.errorLabel, t(hasTitle ? "replies.empty" : "replies.no_title"));
    (hasTitle ? this.#text.field : this.title).focus();
    return false;
  }

  /** @param {boolean} isPublic */
  #save(isPublic) {
    const { draft } = this;
    this.#status.focus(); // the button is about to be disabled or hidden
    return (this.#lastSave = this.#lastSave.then(async () => {
      const { id } = draft;
      if (draft !== this.draft || !this.#checkComplete()) return;
      if (await this.#send(() => this.#library.save(draft, isPublic))) this.#listeners.onSaved(id);
      else if (draft === this.draft) this.#offerOverwrite(isPublic);
      if (draft !== this.draft && draft.id === this.draft.id) this.draft = this.#library.openDraft(draft.id);
      this.#show();
      this.#listeners.onChanged();
    }));
  }

  /** @param {() => Promise<void>} request */
  #send(request) {
    this.#clearProblems();
    return showProblemOf(this.errorLabel, () =>
      request().catch(async (error) => {
        if (error instanceof Refused) await this.#library.content.refresh(); // a colleague's change may be the cause
        throw error;
      }),
    );
  }

  /** @param {boolean} isPublic */
  #offerOverwrite(isPublic) {
    const theirs = this.#reply;
    if (!theirs || theirs.version === this.draft.version || this.#isReadOnly) return;
    const texts = Object.entries(theirs.texts).map(([tag, text]) => make("bdi", "", titleOf(theirs, tag), "\n", text));
    const overwrite = button(t("replies.overwrite"), () => {
      this.draft.version = theirs.version;
      return this.#save(isPublic);
    });
    this.#conflict.append(Object.assign(make("blockquote", "", ...texts), { tabIndex: 0 }), overwrite);
  }

  async #discard() {
    if (!(await confirmDialog(t("replies.unsaved"), { yes: t("replies.discard"), no: t("message.cancel") }))) return;
    this.#library.discardDraft(this.draft.id);
    if (!this.#reply) return this.#listeners.onRemoved();
    this.open(this.#library.openDraft(this.draft.id));
    this.#status.focus();
    this.#listeners.onChanged();
  }

  async #delete() {
    const reply = this.#reply;
    const answers = { yes: t("replies.delete"), no: t("message.cancel"), isDestructive: true };
    if (!reply || !(await confirmDialog(t("replies.delete_question", { name: titleOf(reply) }), answers))) return;
    if (await this.#send(() => this.#library.delete(reply))) return this.#listeners.onRemoved();
    this.draft = this.#library.openDraft(this.draft.id);
    this.#show();
  }
}

/**
 * @param {Record<string, string>} texts
 * @param {string} language
 * @param {string} text
 */
function setTranslation(texts, language, text) {
  if (text.trim()) texts[language] = text;
  else delete texts[language];
}
