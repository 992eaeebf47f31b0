/** The field for a reply's text, with its buttons and a preview. */

import { hasFormatting } from "../../chat/formatting/parse.js";
import { renderFormatted } from "../../chat/formatting/render.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { languageName } from "../../ui/languages.js";
import { button, hint, iconButton, setAriaLabel } from "../forms/parts.js";
import { REPLY_PICTURE, uploadPicture } from "../picture-upload.js";
import { putBlock, replaceRange } from "../writing/field-edits.js";
import { makeFormatButtons } from "../writing/formats.js";
import { fromHtml, writeTable } from "./pasted-text.js";
import { showProblemOf } from "./problems.js";
import { addMarks, removeMarks, toBlocks } from "./reply-text.js";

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
  #given = ""; // the text before any typing
  #subject = ""; // identifies the reply and the language in the field

  /**
   * @param {boolean} mayUpload
   * @param {HTMLElement} errorLabel
   */
  constructor(mayUpload, errorLabel) {
    this.#errorLabel = errorLabel;
    const heading = button(t("replies.heading"), () => this.#toggleHeading(), "quiet");
    const table = button(t("replies.table"), () => this.#addTable(), "quiet");
    const picture = mayUpload ? this.#makePictureControls() : [];
    this.#tools = make("div", "reply-tools", ...makeFormatButtons(this.field), ...picture, heading, table, this.#names);
    setAriaLabel(this.#tools, t("format.label")).setAttribute("role", "group");
    const beside = Object.assign(make("div", "", this.#original, this.#preview), { tabIndex: 0 }); // it scrolls
    const columns = make("div", "reply-columns", this.field, beside);
    this.element = make("div", "reply-text", this.#tools, columns, this.#namesHint);
    this.field.addEventListener("input", () => this.#showPreview());
    this.field.addEventListener("paste", (event) => this.#paste(event));
  }

  /** The text to store. The field has no invisible marks, and an untouched text gains none. */
  get value() {
    const isUntouched = this.field.value === removeMarks(this.#given).replaceAll("\r\n", "\n");
    return isUntouched ? this.#given : addMarks(this.field.value);
  }

  /**
   * @param {string} text
   * @param {{subject: string, isArticle: boolean, isReadOnly: boolean}} state
   */
  show(text, { subject, isArticle, isReadOnly }) {
    if (this.field.value !== removeMarks(text)) this.field.value = removeMarks(text);
    this.#given = text;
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
    const blocks = toBlocks(this.value);
    this.#namesHint.hidden = this.#names.hidden || !this.field.value.includes("{");
    this.#preview.hidden = !blocks.some(isFormatted);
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

  /** @param {ClipboardEvent} event */
  #paste(event) {
    const [plain, html] = ["text/plain", "text/html"].map((type) => event.clipboardData?.getData(type) ?? "");
    if (this.field.readOnly || /^(?:https?:\S+)?$/.test(plain.trim())) return; // a picture, or an address
    const text = fromHtml(html, { repeatsMerged: true });
    if (!toBlocks(addMarks(text)).some(isFormatted)) return;
    event.preventDefault();
    const { selectionStart: start, selectionEnd: end } = this.field;
    if (/^## |\n/.test(text)) putBlock(this.field, start, end, text);
    else replaceRange(this.field, start, end, (plain.startsWith(" ") ? " " : "") + text + (plain.endsWith(" ") ? " " : ""));
  }

  #addTable() {
    const header = [1, 2].map((number) => `${t("replies.column")} ${number}`);
    const lineEnd = `${this.field.value}\n`.indexOf("\n", this.field.selectionEnd);
    putBlock(this.field, lineEnd, lineEnd, writeTable([header, ["…", "…"], ["…", "…"]]));
    const start = this.field.value.indexOf(header[0], lineEnd);
    this.field.setSelectionRange(start, start + header[0].length);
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
function isFormatted({ kind, text }) {
  return kind !== "text" || hasFormatting(text);
}

/** @param {import("./reply-text.js").Block} block */
function renderBlock({ kind, text, url }) {
  if (url) return Object.assign(make("img"), { src: url, alt: text });
  return kind === "heading" ? Object.assign(make("h2", "", text), { dir: "auto" }) : renderFormatted(text.trim());
}
