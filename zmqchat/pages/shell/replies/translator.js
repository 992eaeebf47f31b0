/**
 * Has the language model translate a reply into its fields. It keeps what the user has typed.
 *
 * @typedef {{title: string, text: string, language: string}} Job the original, and the target language
 */

import { make, setText, truncate } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getConnected, onConnectedChange } from "../connected.js";
import { liveRegion } from "../forms/parts.js";
import { foldSigns } from "../../ui/signs.js";
import { describeModelError, MODEL_LIMITS } from "../model-requests.js";
import { removeMarks } from "./reply-text.js";

const NAMES_AND_PICTURES = /\{[a-z ]+\}|\/api\/pictures\/\w+/g;

let renderLatest = () => {}; // a listener for each editor would keep closed ones in memory
onConnectedChange(() => renderLatest());

export class Translator {
  #button = make("button", "light");
  #status = liveRegion("form-hint");
  #errorLabel = liveRegion("problem", "alert");
  element = make("div", "reply-row", this.#button, this.#status, this.#errorLabel);
  /** @type {AbortController | null} */
  #running = null;
  /** @type {Job | null} */
  #job = null;
  #subject = "";
  /** @type {Map<string, string>} the latest translation, by subject */
  #inserted = new Map();
  #library;
  #title;
  #text;

  /**
   * @param {import("./library.js").Library} library
   * @param {HTMLInputElement} title
   * @param {HTMLTextAreaElement} text
   */
  constructor(library, title, text) {
    this.#library = library;
    this.#title = title;
    this.#text = text;
    this.#button.addEventListener("click", ({ detail }) => {
      if (detail > 1) return; // a double click would cancel at once
      if (this.#running) this.#running.abort();
      else this.#run();
    });
    renderLatest = () => this.#render();
  }

  /**
   * @param {string} subject identifies the reply and the language in the fields
   * @param {Job | null} job null if there is nothing to translate
   */
  show(subject, job) {
    if (subject !== this.#subject || !job) {
      this.#running?.abort();
      setText(this.#status, "");
      setText(this.#errorLabel, "");
    }
    this.#subject = subject;
    this.#job = job;
    this.#render();
  }

  #render() {
    this.element.hidden = !this.#job || !getConnected("assist");
    setText(this.#button, t(this.#running ? "message.cancel" : "replies.translate"));
  }

  async #run() {
    if (!this.#job) return;
    const { title, text, language } = this.#job;
    this.#running = new AbortController();
    const { signal } = this.#running;
    this.#render();
    this.element.closest("dialog")?.addEventListener("close", () => this.#running?.abort());
    setText(this.#errorLabel, "");
    setText(this.#status, t("assist.translating"));
    try {
      const newTitle = await this.#translate(this.#title.value ? "" : title, language, signal);
      const newText = await this.#translate(removeMarks(text), language, signal);
      this.#fill(newTitle.text, newText.text);
      const items = [...new Set([...newTitle.doubts, ...newText.doubts])].join(" · ");
      setText(this.#status, t("replies.translated"));
      setText(this.#errorLabel, items && t("replies.translation_differs", { items }));
    } catch (error) {
      setText(this.#status, "");
      if (!signal.aborted) setText(this.#errorLabel, describeModelError(error));
    } finally {
      this.#running = null;
      this.#render();
    }
  }

  /**
   * @param {string} original
   * @param {string} language
   * @param {AbortSignal} signal
   * @returns {Promise<{text: string, doubts: string[]}>} with what the model has added or dropped
   */
  async #translate(original, language, signal) {
    if (!original) return { text: "", doubts: [] };
    const body = { text: original, language };
    const { data } = await this.#library.api.changes.send("/api/assist/translation", {
      body,
      repeat: "never",
      isBackground: true, // it stores nothing, and the form shows its progress
      signal,
      ...MODEL_LIMITS,
    });
    const { text, unsupported } = data;
    const parts = foldSigns(original).match(NAMES_AND_PICTURES) ?? [];
    const dropped = parts.filter((part) => !foldSigns(text).includes(part));
    return { text, doubts: [...unsupported, ...dropped] };
  }

  /**
   * The focus and the cursor stay where they are, since the user may be typing.
   * @param {string} title
   * @param {string} text
   */
  #fill(title, text) {
    this.#title.value ||= truncate(title.replace(/\s+/g, " "), this.#title.maxLength);
    this.#insert(text.replace(/\r\n?/g, "\n")); // as the field stores it
    this.#text.dispatchEvent(new Event("input", { bubbles: true })); // stores the draft
  }

  /** @param {string} text replaces an unedited earlier translation, or else is added once */
  #insert(text) {
    const { value } = this.#text;
    const earlier = this.#inserted.get(this.#subject) ?? text;
    const [start, end] = [`\n${value}\n`.lastIndexOf(`\n${earlier}\n`), value.length];
    if (start >= 0) this.#text.setRangeText(text, start, start + earlier.length);
    else if (!value.includes(text)) this.#text.setRangeText(end ? `\n\n${text}` : text, end, end);
    this.#inserted.set(this.#subject, text);
  }
}
