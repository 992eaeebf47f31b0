/**
 * The preferences menu in the page header (preferences-menu.html). Choices are saved per browser.
 */

import { byId, make } from "./dom.js";
import { setEnterAction, enterAction } from "./enter-key.js";
import "./ime.js";
import { chooseTheme, chosenTheme } from "./theme.js";
import { chooseLanguage, languages, t, currentLanguage, watchLanguage } from "../i18n.js";

const button = byId("settings-button", HTMLButtonElement);
const panel = byId("settings", HTMLElement);

/** Fill in the menu and attach its event handlers. */
export function activatePreferencesMenu() {
  addLanguages();
  addTranslated();
  watchLanguage(addTranslated);
  button.addEventListener("click", () => show(panel.hidden));
  document.addEventListener("pointerdown", ({ target }) => {
    const inside = target instanceof Node && (panel.contains(target) || button.contains(target));
    if (!inside) show(false);
  });
  panel.parentElement?.addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || panel.hidden) return;
    show(false);
    button.focus();
  });
}

function addLanguages() {
  addChoices("languages", languages(), currentLanguage(), async (code) => {
    if (!(await chooseLanguage(code))) addLanguages(); // reselect the current language
  });
}

function addTranslated() {
  addThemes();
  if (document.getElementById("enter-key")) addEnter(); // only on chat pages
}

function addEnter() {
  const actions = { send: t("settings.enter_send"), line: t("settings.enter_line") };
  addChoices("enter-key", actions, enterAction(), setEnterAction);
}

function addThemes() {
  const themes = {
    system: t("settings.theme_system"),
    light: t("settings.theme_light"),
    dark: t("settings.theme_dark"),
  };
  addChoices("themes", themes, chosenTheme(), chooseTheme);
}

export function openPreferencesMenu() {
  show(true);
}

/** Close the menu, for items that lead elsewhere on the page. */
export function closePreferencesMenu() {
  show(false);
}

/** @param {boolean} shown */
function show(shown) {
  panel.hidden = !shown;
  button.setAttribute("aria-expanded", String(shown));
}

/**
 * @param {string} id the fieldset's id
 * @param {Readonly<Record<string, string>>} choices labels by value
 * @param {string} chosen
 * @param {(value: string) => void} onChoose
 */
function addChoices(id, choices, chosen, onChoose) {
  const fieldset = byId(id, HTMLFieldSetElement);
  for (const label of fieldset.querySelectorAll("label")) label.remove();
  for (const [value, label] of Object.entries(choices)) {
    const radio = make("input");
    Object.assign(radio, { type: "radio", name: id, value, checked: value === chosen });
    radio.addEventListener("change", () => onChoose(value));
    fieldset.append(make("label", "choice", radio, label));
  }
}
