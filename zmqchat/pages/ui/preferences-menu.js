/**
 * The preferences menu in the page header (preferences-menu.html). Choices are saved per browser.
 */

import { byId, make } from "./dom.js";
import { getEnterAction, setEnterAction } from "./enter-key.js";
import { setTheme, currentTheme } from "./theme.js";
import { chooseLanguage, languages, t, currentLanguage, watchLanguage } from "./i18n.js";

const button = byId("settings-button", HTMLButtonElement);
const panel = byId("settings", HTMLElement);

/** Fill in the menu and attach its event handlers. */
export function activatePreferencesMenu() {
  addLanguages();
  renderChoices();
  watchLanguage(renderChoices);
  button.addEventListener("click", () => setOpen(!!panel.hidden));
  document.addEventListener("pointerdown", ({ target }) => {
    const isInside = target instanceof Node && (panel.contains(target) || button.contains(target));
    if (!isInside) setOpen(false);
  });
  panel.parentElement?.addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || panel.hidden) return;
    setOpen(false);
    button.focus();
  });
}

function addLanguages() {
  const menu = byId("language", HTMLSelectElement);
  const names = Object.entries(languages()).sort(([, left], [, right]) => left.localeCompare(right));
  for (const [lang, name] of names) menu.add(Object.assign(new Option(name, lang), { lang }));
  menu.value = currentLanguage();
  menu.addEventListener("change", async () => {
    if (!(await chooseLanguage(menu.value))) menu.value = currentLanguage();
  });
}

function renderChoices() {
  if (document.getElementById("themes")) renderThemes(); // customers get the site's theme
  if (document.getElementById("enter-key")) renderEnterKey(); // only at the desk
}

function renderEnterKey() {
  const actions = { send: t("settings.enter_send"), line: t("settings.enter_newline") };
  renderRadioGroup("enter-key", actions, getEnterAction(), setEnterAction);
}

function renderThemes() {
  const themes = {
    system: t("settings.theme_system"),
    light: t("settings.theme_light"),
    dark: t("settings.theme_dark"),
  };
  renderRadioGroup("themes", themes, currentTheme(), setTheme);
}

export function openPreferencesMenu() {
  setOpen(true);
}

/** Close the menu. Used by menu items that open another part of the page. */
export function closePreferencesMenu() {
  setOpen(false);
}

/** @param {boolean} isOpen */
function setOpen(isOpen) {
  panel.hidden = !isOpen;
  button.setAttribute("aria-expanded", String(isOpen));
}

/**
 * @param {string} id the fieldset's id
 * @param {Readonly<Record<string, string>>} choices labels by value
 * @param {string} selected
 * @param {(value: string) => void} onChoose
 */
function renderRadioGroup(id, choices, selected, onChoose) {
  const fieldset = byId(id, HTMLFieldSetElement);
  for (const label of fieldset.querySelectorAll("label")) label.remove();
  for (const [value, label] of Object.entries(choices)) {
    const radio = make("input");
    Object.assign(radio, { type: "radio", name: id, value, checked: value === selected });
    radio.addEventListener("change", () => onChoose(value));
    fieldset.append(make("label", "choice", radio, label));
  }
}
