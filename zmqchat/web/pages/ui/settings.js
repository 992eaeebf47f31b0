/**
 * The settings of this browser: a button in the head of a page, and what it opens.
 */

import { byId, make } from "./dom.js";
import { chooseEnter, meaningOfEnter } from "./enter-key.js";
import "./ime.js";
import { chooseTheme, chosenTheme } from "./theme.js";
import { chooseLanguage, languages, say, spoken, watchLanguage } from "../i18n.js";

const button = byId("settings-button", HTMLButtonElement);
const panel = byId("settings", HTMLElement);

/** Bring the page's settings to life. */
export function activateSettings() {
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
  addChoices("languages", languages(), spoken(), async (code) => {
    if (!(await chooseLanguage(code))) addLanguages(); // and show which one it still is
  });
}

function addTranslated() {
  addThemes();
  if (document.getElementById("enter-key")) addEnter(); // not where nothing is sent
}

function addEnter() {
  const meanings = { send: say("settings.enter_send"), line: say("settings.enter_line") };
  addChoices("enter-key", meanings, meaningOfEnter(), chooseEnter);
}

function addThemes() {
  const themes = {
    system: say("settings.theme_system"),
    light: say("settings.theme_light"),
    dark: say("settings.theme_dark"),
  };
  addChoices("themes", themes, chosenTheme(), chooseTheme);
}

/** What was chosen there is elsewhere on the page. */
export function closeSettings() {
  show(false);
}

/** @param {boolean} shown */
function show(shown) {
  panel.hidden = !shown;
  button.setAttribute("aria-expanded", String(shown));
}

/**
 * @param {string} id of the fieldset
 * @param {Readonly<Record<string, string>>} choices what each value is called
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
