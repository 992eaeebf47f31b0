/**
 * Global keyboard shortcuts.
 *
 * They can be disabled, because users with speech input or motor impairments may trigger them by
 * accident. Letters are matched by physical key, since Alt and other layouts change the character.
 * The question mark is matched by character, and only outside input fields.
 *
 * @typedef {"next" | "previous" | "waiting" | "take" | "done" | "note" | "search" | "help"} Action
 */

import { byId, make, setText } from "../ui/dom.js";
import { watchComposition } from "../ui/ime.js";
import { Switch } from "../ui/switches.js";
import { t } from "../i18n.js";

/** @type {Readonly<Record<string, Action>>} */
const ACTIONS = Object.freeze({
  "Alt+KeyJ": "next",
  "Alt+KeyK": "previous",
  "Alt+KeyU": "waiting",
  "Alt+KeyT": "take",
  "Alt+KeyE": "done",
  "Alt+KeyN": "note",
  "Ctrl+KeyK": "search",
  "?": "help",
});

const FIELDS = ["input", "textarea", "select", "[contenteditable]"].join();

/** @type {() => [string[], string][]} rows of the help dialog: keys and description */
const helpRows = () => [
  [["Alt", "J"], t("shortcuts.next")],
  [["Alt", "K"], t("shortcuts.previous")],
  [["Alt", "U"], t("shortcuts.waiting")],
  [["Alt", "T"], t("shortcuts.take")],
  [["Alt", "E"], t("shortcuts.done")],
  [["Alt", "N"], t("shortcuts.note")],
  [["Ctrl", "K"], t("shortcuts.search")],
  [["Esc"], t("shortcuts.escape")],
  [["?"], t("shortcuts.help")],
];

const enabled = new Switch("shortcuts", true);

/** @param {Record<Exclude<Action, "help">, () => void>} actions */
export function activateShortcuts(actions) {
  /** @type {Record<Action, () => void>} */
  const handlers = { ...actions, help: showHelp };
  const isComposing = watchComposition(document.documentElement);
  enabled.bind("shortcuts");
  byId("shortcuts-help", HTMLButtonElement).addEventListener("click", showHelp);
  document.addEventListener("keydown", (event) => {
    if (!enabled.isOn || isComposing(event) || document.querySelector("dialog[open]")) return;
    const action = ACTIONS[getKeyCombo(event)];
    if (action === undefined) return;
    event.preventDefault();
    handlers[action]();
  });
}

/** @param {KeyboardEvent} event */
function getKeyCombo({ code, key, altKey, ctrlKey, metaKey, shiftKey, target }) {
  const isPlain = !(altKey || ctrlKey || metaKey);
  const isInField = target instanceof Element && target.matches(FIELDS);
  if (isPlain) return !isInField && (key === "?" || key === "？") ? "?" : "";
  if (shiftKey || (altKey && (ctrlKey || metaKey))) return "";
  return `${altKey ? "Alt" : "Ctrl"}+${code}`;
}

function showHelp() {
  const close = make("button", "", t("shortcuts.close"));
  close.type = "submit";
  const title = make("h2", "", t("shortcuts.title"));
  title.id = "shortcuts-title";
  const state = make("p", "", enabled.isOn ? t("shortcuts.on") : t("shortcuts.off"));
  const rows = helpRows().map(([keys, label]) => makeRow(keys, label));
  const form = make("form", "shortcuts", title, make("dl", "", ...rows), state, close);
  form.method = "dialog";
  const dialog = make("dialog", "", form);
  dialog.setAttribute("aria-labelledby", title.id);
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * @param {string[]} keys
 * @param {string} label
 */
function makeRow(keys, label) {
  const term = make("dt", "");
  for (const [index, key] of keys.entries()) {
    if (index > 0) term.append(" + ");
    const keycap = make("kbd");
    setText(keycap, key);
    term.append(keycap);
  }
  return make("div", "", term, make("dd", "", label));
}
