/**
 * Runs commands by their keys, and shows the keys on their buttons. The commands are defined in
 * search/commands.js.
 *
 * Most shortcuts use Alt. They avoid the letters that browsers reserve: D, E and F in Chrome and
 * Edge, and B, H, S, T and V in Firefox. Apple devices use Control+Option instead, because Option
 * alone types characters. On other devices, Control+Alt acts as AltGr and is ignored. Shortcuts can
 * be disabled, because users with speech input or motor impairments may trigger them by accident.
 *
 * @typedef {import("./search/commands.js").Command} Command
 */

import { make } from "../ui/dom.js";
import { Switch } from "../ui/switches.js";
import { t, watchLanguage } from "../ui/i18n.js";

const FIELDS = ["input", "textarea", "select", "[contenteditable]"].join();
const IS_APPLE = /^(Mac|iP)/.test(navigator.platform);
/** @type {Readonly<Record<string, string>>} */
const MODIFIERS = IS_APPLE ? { Alt: "Control+Alt", Control: "Meta" } : {};
/** @type {Readonly<Record<string, string>>} */
const APPLE_KEYCAPS = { Control: "⌃", Alt: "⌥", Meta: "⌘" };

const enabled = new Switch("shortcuts", true);

/**
 * @param {readonly Command[]} commands
 * @param {() => void} closePalette
 * @returns {() => void} updates the tooltips, whose texts follow the state of the conversation
 */
export function activateShortcuts(commands, closePalette) {
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    if (!enabled.isOn) return;
    const pressed = getKeyCombo(event);
    const matches = commands.filter(({ keys }) => keys === pressed);
    const command = matches.find(isAvailable) ?? matches[0];
    if (command?.startsTyping) closePopover();
    if (command === undefined || document.querySelector("dialog[open]:not(#palette)")) return;
    event.preventDefault();
    event.stopPropagation();
    if ((event.repeat && !command.repeats) || !isAvailable(command)) return;
    if (!command.opensPalette) closePalette();
    runCommand(command);
  };
  document.addEventListener("keydown", onKey, { capture: true });
  let isOn = false; // as shown; rendering must not read the storage
  const showTooltips = () => commands.forEach((command) => showTooltip(command, isOn));
  const showAll = () => {
    isOn = enabled.isOn;
    for (const command of commands) showKeys(command);
    showTooltips();
  };
  enabled.bind("shortcuts", showAll);
  watchLanguage(showAll);
  showAll();
  return showTooltips;
}

/** @param {Command} command */
export function isAvailable(command) {
  if (command.when && !command.when()) return false;
  if (command.run) return true;
  const button = findButton(command);
  return button !== null && !button.closest("[hidden]") && !button.matches(":disabled");
}

/** @param {Command} command */
export function runCommand(command) {
  if (command.run) command.run();
  else findButton(command)?.click();
}

/** @param {Command} command */
export function commandText({ text }) {
  return typeof text === "string" ? t(text) : text();
}

/**
 * @param {string} [keys]
 * @returns {HTMLElement[]} nothing while shortcuts are disabled
 */
export function makeKeycaps(keys) {
  return keys && enabled.isOn ? getKeycaps(keys).map((key) => make("kbd", "", key)) : [];
}

/** @param {Command} command */
function findButton({ button }) {
  return button ? document.getElementById(button) : null;
}

/** @param {Command} command */
function showKeys(command) {
  const button = findButton(command);
  if (!button || !command.keys) return;
  const keycaps = button.querySelector(".keys");
  keycaps?.setAttribute("aria-hidden", "true");
  keycaps?.replaceChildren(...makeKeycaps(command.keys));
  if (enabled.isOn) button.setAttribute("aria-keyshortcuts", platformKeys(command.keys));
  else button.removeAttribute("aria-keyshortcuts");
}

/**
 * @param {Command} command
 * @param {boolean} withKeys
 */
function showTooltip(command, withKeys) {
  const button = findButton(command);
  if (!button || !command.keys) return;
  const text = commandText(command);
  const title = withKeys ? `${text} (${getKeycaps(command.keys).join("+")})` : text;
  if (button.title !== title) button.title = title;
}

function closePopover() {
  document.querySelector("dialog.popover")?.dispatchEvent(new Event("close"));
}

/**
 * Identify a letter key by its character or, on non-Latin layouts, by its physical position.
 * @param {KeyboardEvent} event
 */
function getKeyCombo({ code, key, altKey, ctrlKey, metaKey, shiftKey, target }) {
  const isInField = target instanceof Element && target.matches(FIELDS);
  if (!(altKey || ctrlKey || metaKey)) return isInField ? "" : key.normalize("NFKC");
  if (shiftKey || (altKey && (metaKey || ctrlKey !== IS_APPLE))) return "";
  const name = /^[a-z]$/i.test(key) ? key.toUpperCase() : code.replace(/^(Key|Numpad)/, "");
  return `${altKey ? "Alt" : "Control"}+${name}`;
}

/** @param {string} keys */
function platformKeys(keys) {
  return keys.replace(/^\w+/, (modifier) => MODIFIERS[modifier] ?? modifier);
}

/** @param {string} keys */
export function getKeycaps(keys) {
  /** @type {Readonly<Record<string, string>>} */
  const keycaps = IS_APPLE ? APPLE_KEYCAPS : { Control: t("shortcuts.control_key") };
  return platformKeys(keys).split("+").map((key) => keycaps[key] ?? key);
}
