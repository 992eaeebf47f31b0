/** The field for a reply's text, with its buttons and a preview. */

import { hasFormatting } from "../../chat/formatting/parse.js";
import { renderFormatted } from "../../chat/formatting/render.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { languageName } from "../../ui/languages.js";
import { button, hint, iconButton, setAriaLabel } from "../forms/parts.js";
import { REPLY_PICTURE, uploadPicture } from "../picture-upload.js";
import { replaceRange } from "../writing/field-edits.js";
import { makeFormatButtons } from "../writing/formats.js";
import { showProblemOf } from "./problems.js";
import { toBlocks } from "./reply-text.js";

export class TextField {
  field = Object.assign(make("textarea"), { dir: "auto", rows: 8, placeholder: t("replies.text_hint") });
  #rendered = make("div");
  #preview = make("div", "reply-preview", hint(t("replies.preview")), this.#rendered);
  #original = make("div", "reply-original");
  #namesHint = hint(t("replies.names_hint"));
  #names = make(
    "div",
    "reply-names",
    button(t("replies.first_name"), () => this.#insert("{first name}"), "quiet"),
    button(t("replies.own_name"), () => this.#insert("{agent}"), "quiet"),
    button(t("replies.blank"), () => this.#insert("{?", t("replies.blank_word"), "}"), "quiet"),
  );
  #tools;
  #errorLabel;
  #subject = ""; // identifies the reply and the language in the field

  /**
   * @param {boolean} mayUpload
   * @param {HTMLElement} errorLabel
   */
  constructor(mayUpload, errorLabel) {
    this.#errorLabel = errorLabel;
    const heading = button(t("replies.heading"), () => this.#toggleHeading(), "quiet");
    const picture = mayUpload ? this.#makePictureControls() : [];
    this.#tools = make("div", "reply-tools", ...makeFormatButtons(this.field), ...picture, heading, this.#names);
    setAriaLabel(this.#tools, t("format.label")).setAttribute("role", "group");
    const columns = make("div", "reply-columns", this.field, make("div", "", this.#original, this.#preview));
    this.element = make("div", "reply-text", this.#tools, columns, this.#namesHint);
    this.field.addEventListener("input", () => this.#showPreview());
  }

  /**
   * @param {string} text
   * @param {{subject: string, isArticle: boolean, isReadOnly: boolean}} state
   */
  show(text, { subject, isArticle, isReadOnly }) {
    if (this.field.value !== text) this.field.value = text;
    this.#subject = subject;
    this.#names.hidden = isArticle;
    this.#tools.hidden = this.field.readOnly = isReadOnly;
    this.#showPreview();
  }

  /**
   * Show the text to translate. It includes the markers, so that pictures and links can be copied.
   * @param {string | undefined} language
   * @param {Record<string, string>} texts
   */
  showOriginal(language, texts) {
    this.#original.hidden = !language;
    if (!language) return;
    const text = Object.assign(make("p", "", texts[language]), { dir: "auto", lang: language });
    this.#original.replaceChildren(hint(languageName(language)), text);
  }

  #showPreview() {
    const blocks = toBlocks(this.field.value);
    this.#namesHint.hidden = this.#names.hidden || !this.field.value.includes("{");
    this.#preview.hidden = !blocks.some(({ kind, text }) => kind !== "text" || hasFormatting(text));
    this.#rendered.replaceChildren(...(this.#preview.hidden ? [] : blocks.map(renderBlock)));
  }

  /**
   * Insert a text after the selection, and select its middle part.
   * @param {string} before
   */
  #insert(before, middle = "", after = "") {
    const start = this.field.selectionEnd;
    replaceRange(this.field, start, start, before + middle + after);
    this.field.setSelectionRange(start + before.length, start + before.length + middle.length);
  }

  #toggleHeading() {
    const { value, selectionStart } = this.field;
    const start = value.slice(0, selectionStart).lastIndexOf("\n") + 1;
    const [line] = value.slice(start).split("\n", 1);
    replaceRange(this.field, start, start + line.length, line.startsWith("## ") ? line.slice(3) : `## ${line}`);
  }

  #makePictureControls() {
    const picker = Object.assign(make("input"), { type: "file", accept: ".png,.jpg,.jpeg,.webp,.gif,.svg", hidden: true });
    picker.addEventListener("change", () => {
      if (picker.files?.[0]) this.#addPicture(picker.files[0]);
      picker.value = "";
    });
    this.field.addEventListener("paste", ({ clipboardData }) => {
      const file = clipboardData?.getData("text") ? null : clipboardData?.files[0]; // spreadsheets copy both
      if (file && !this.field.readOnly) this.#addPicture(file);
    });
    return [iconButton("picture", t("replies.picture"), () => picker.click()), picker];
  }

  /** @param {File} file */
  #addPicture(file) {
    const subject = this.#subject;
    showProblemOf(this.#errorLabel, async () => {
      const url = await uploadPicture(file, REPLY_PICTURE);
      if (subject !== this.#subject) return;
      const { value, selectionEnd } = this.field;
      const lineEnd = `${value}\n`.indexOf("\n", selectionEnd);
      const gap = /[^\n]/.test(value.charAt(lineEnd - 1)) ? "\n" : "";
      this.field.setSelectionRange(lineEnd, lineEnd);
      this.#insert(`${gap}![${t("replies.picture_word")}](${url})\n`);
    });
  }
}

/** @param {import("./reply-text.js").Block} block */
function renderBlock({ kind, text, url }) {
  if (url) return Object.assign(make("img"), { src: url, alt: text });
  return kind === "heading" ? Object.assign(make("h2", "", text), { dir: "auto" }) : renderFormatted(text.trim());
}
