/**
 * The texts of the chat, in any language: greeting, away message and contact form.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { menuControl, NO_AUTOCORRECT, segmentedControl, textControl } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { button, disclosure, formCard, hint, row, setAriaLabel } from "../../shell/forms/parts.js";
import { metaContent } from "../../ui/dom.js";
import { knownLanguages, languageName } from "../../ui/languages.js";
import { t } from "../../ui/i18n.js";
import { advanced, settingField } from "../setting.js";
import { getLinkChanges, makeArticleFields } from "./articles.js";
import { translationsControl } from "./translations.js";

const GREETING_PATH = "look.greeting";
const SUGGESTIONS_PATH = "questions"; // suggested questions that a customer can click
const AWAY_PATH = "away_message";
const CONTACT_PROMPT_PATH = "contact.question";

/**
 * @param {Card} site
 * @param {import("./preview.js").Preview} preview
 */
export function makeTextCards(site, preview) {
  /** @type {ReturnType<typeof translationsControl>[]} */
  const editableControls = [];
  const messages = formCard(
    t("pages.texts"),
    makeTextField(GREETING_PATH, t("texts.greeting"), t("composer.greeting")),
    makeTextField(SUGGESTIONS_PATH, t("texts.suggested"), "", t("texts.suggested_hint")),
    makeArticleFields(site),
    makeTextField(AWAY_PATH, t("texts.away"), "", t("texts.away_hint")),
  );
  const contact = makeContactCard(
    site,
    makeTextField(CONTACT_PROMPT_PATH, t("texts.question"), t("contact.online")),
  );
  contact.addEventListener("focusin", () => preview.show({ contact: true }));
  const languages = makeLanguagesSection(site, (tag) => {
    addLanguage(tag);
    /** @type {HTMLElement | null} */ (messages.querySelector(`[lang="${tag}"]`))?.focus();
  });
  site.watch(() => usedLanguages(site).forEach(addLanguage));
  messages.id = "texts";
  messages.append(languages);
  return [messages, contact];

  /** @param {string} tag */
  function addLanguage(tag) {
    for (const control of editableControls) control.addLanguage(tag);
  }

  /**
   * @param {string} path
   * @param {string} label
   * @param {string} defaultText
   */
  function makeTextField(path, label, defaultText, help = "") {
    const rows = path === SUGGESTIONS_PATH ? 3 : 2;
    const control = translationsControl(label, usedLanguages(site), defaultText, rows);
    if (!site.locked.includes(path)) editableControls.push(control);
    control.element.addEventListener("focusin", ({ target }) => {
      const language = /** @type {HTMLElement} */ (target).lang;
      preview.show({ language, away: path === AWAY_PATH, contact: path === CONTACT_PROMPT_PATH });
    });
    return settingField(site, path, label, control, {
      help,
      relatedChanges: (value) => (path === SUGGESTIONS_PATH ? getLinkChanges(site, value) : {}),
    });
  }
}

/**
 * @param {Card} site
 * @returns {string[]} the main language first; may contain duplicates
 */
export function usedLanguages({ values, unsavedValues }) {
  const paths = [GREETING_PATH, SUGGESTIONS_PATH, AWAY_PATH, CONTACT_PROMPT_PATH];
  const texts = paths.map((path) => unsavedValues[path] ?? values[path]);
  return [values["language"], ...texts.flatMap(Object.keys)];
}

/**
 * @param {Card} site
 * @param {(tag: string) => void} add
 */
function makeLanguagesSection(site, add) {
  const tags = knownLanguages().map(({ tag }) => tag.toLowerCase());
  const menu = menuControl(["", ...tags], (tag) => (tag ? languageName(tag) : t("texts.choose")));
  const addChosen = () => {
    if (!menu.get()) return menu.element.focus();
    add(menu.get());
    menu.set("");
  };
  const addRow = row(
    setAriaLabel(menu.element, t("texts.another")),
    button(t("texts.add"), addChosen),
  );
  return disclosure(
    t("texts.languages"),
    new Field(t("texts.another"), addRow, t("texts.another_hint")).element,
    makeChatLanguageField(site),
    settingField(site, "language", t("texts.main"), menuControl(tags, languageName)),
    hint(t("texts.any_language")),
  );
}

/** @param {Card} site */
function makeChatLanguageField(site) {
  const getName = (/** @type {string | null} */ tag) =>
    tag ? languageName(tag) : t("texts.browser_language");
  const tags = metaContent("zmqchat-chat-languages").split(" ");
  tags.sort((left, right) => getName(left).localeCompare(getName(right)));
  const menu = menuControl([null, ...tags], getName);
  const help = t("texts.chat_language_hint");
  return settingField(site, "chat_language", t("texts.chat_language"), menu, { help });
}

/**
 * @param {Card} site
 * @param {HTMLElement} promptField
 */
function makeContactCard(site, promptField) {
  const modeControl = segmentedControl([
    ["off", t("form.off")],
    ["optional", t("texts.optional")],
    ["required", t("texts.required")],
  ]);
  const timingControl = segmentedControl([
    ["before", t("texts.before")],
    ["after", t("texts.after")],
  ]);
  const askField = settingField(site, "contact.ask", t("texts.ask"), modeControl);
  const whenField = settingField(site, "contact.when", t("texts.when"), timingControl);
  site.watch(() => (whenField.hidden = promptField.hidden = modeControl.get() === "off"));
  const privacyNote = hint(t("texts.privacy_note"));
  const url = textControl({ ...NO_AUTOCORRECT, inputMode: "url", placeholder: "https://shop.example/privacy" });
  const urlField = settingField(site, "privacy_url", t("texts.privacy_url"), url, {
    help: t("texts.privacy_url_hint"),
  });
  return formCard(t("texts.contact"), askField, urlField, advanced(whenField, promptField, privacyNote));
}
