/**
 * Global keyboard shortcuts: one table defines the handlers, the tooltips and the help.
 *
 * Most shortcuts use Alt. They avoid the letters that browsers reserve: D, E and F in Chrome and
 * Edge, and B, H, S, T and V in Firefox. Apple devices use Control+Option instead, because Option
 * alone types characters. On other devices, Control+Alt acts as AltGr and is ignored. Shortcuts can
 * be disabled, because users with speech input or motor impairments may trigger them by accident.
 *
 * @typedef {"waiting" | "mine" | "next" | "previous" | "write" | "search"} Command
 *
 * @typedef {object} Shortcut
 * @property {string} keys
 * @property {import("../ui/i18n.js").Key} text
 * @property {string} [button] id of the button whose tooltip shows the shortcut. Unless `command`
 *   is set, the shortcut clicks this button.
 * @property {Command} [command] the command to run instead of clicking the button
 * @property {boolean} [startsTyping] whether it focuses a text field. Such a shortcut closes an
 *   open panel, so that the text typed next goes to the intended field and cannot reach a customer.
 *   All other shortcuts are ignored while a panel is open.
 * @property {boolean} [repeats] whether holding the key repeats it
 */

import { byId, make } from "../ui/dom.js";
import { watchComposition } from "../ui/ime.js";
import { Switch } from "../ui/switches.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { openDialog } from "../ui/dialog.js";

/** @type {readonly Shortcut[]} */
const SHORTCUTS = [
  { keys: "Alt+U", text: "shortcuts.waiting", button: "case-next", command: "waiting" },
  { keys: "Alt+M", text: "shortcuts.mine", button: "mine-waiting", command: "mine" },
  { keys: "Alt+J", text: "shortcuts.next", command: "next", repeats: true },
  { keys: "Alt+K", text: "shortcuts.previous", command: "previous", repeats: true },
  {
    keys: "Control+K",
    text: "shortcuts.search",
    button: "search-text",
    command: "search",
    startsTyping: true,
  },
  { keys: "Alt+I", text: "shortcuts.bell", button: "bell" },
  { keys: "Alt+W", text: "shortcuts.write", command: "write", startsTyping: true },
  { keys: "/", text: "replies.title", button: "replies-open" },
  { keys: "Alt+P", text: "files.attach", button: "attach" },
  { keys: "Alt+N", text: "shortcuts.note", button: "note-mode", startsTyping: true },
  { keys: "Alt+Enter", text: "composer.send_done", button: "send-done" },
  { keys: "Alt+G", text: "schedule.title", button: "send-later" },
  { keys: "Alt+C", text: "shortcuts.done", button: "case-done" },
  { keys: "Alt+O", text: "case.assign", button: "case-assign" },
  { keys: "Alt+Z", text: "case.snooze", button: "case-snooze" },
  { keys: "Alt+R", text: "shortcuts.undo", button: "case-undo" },
  { keys: "Alt+X", text: "case.mark_urgent", button: "case-urgent" },
  { keys: "Alt+L", text: "shortcuts.label", button: "case-label" },
  { keys: "Alt+Y", text: "shortcuts.take", button: "case-take" },
  { keys: "?", text: "shortcuts.help" },
];

const FIELDS = ["input", "textarea", "select", "[contenteditable]"].join();
const IS_APPLE = /^(Mac|iP)/.test(navigator.platform);
/** @type {Readonly<Record<string, string>>} */
const MODIFIERS = IS_APPLE ? { Alt: "Control+Alt", Control: "Meta" } : {};
/** @type {Readonly<Record<string, string>>} */
const APPLE_KEYCAPS = { Control: "⌃", Alt: "⌥", Meta: "⌘" };

const enabled = new Switch("shortcuts", true);

/** @param {Record<Command, () => void>} commands */
export function activateShortcuts(commands) {
  const isComposing = watchComposition(document.documentElement);
  enabled.bind("shortcuts");
  for (const id of ["shortcuts-help", "empty-shortcuts"]) {
    byId(id, HTMLButtonElement).addEventListener("click", showHelp);
  }
  setTooltips();
  watchLanguage(setTooltips);
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    if (!enabled.isOn || isComposing(event)) return;
    const pressed = getKeyCombo(event);
    const shortcut = SHORTCUTS.find(({ keys }) => keys === pressed);
    if (shortcut?.startsTyping) closePopover();
    if (shortcut === undefined || document.querySelector("dialog[open]")) return;
    event.preventDefault();
    event.stopPropagation();
    if (event.repeat && !shortcut.repeats) return;
    if (shortcut.command) commands[shortcut.command]();
    else if (shortcut.button) click(shortcut.button);
    else showHelp();
  };
  document.addEventListener("keydown", onKey, { capture: true });
}

/** @param {HTMLElement | null} element the element to give a tooltip that shows its shortcut */
function describeShortcut(element) {
  const shortcut = SHORTCUTS.find(({ button }) => button === element?.id);
  if (!element || !shortcut) return;
  element.title = `${t(shortcut.text)} (${getKeycaps(shortcut).join("+")})`;
  element.setAttribute("aria-keyshortcuts", platformKeys(shortcut));
}

function setTooltips() {
  byId("search-key", HTMLElement).textContent = getKeycaps({ keys: "Control+K" }).join(" ");
  for (const { button } of SHORTCUTS) if (button) describeShortcut(document.getElementById(button));
}

/** @param {string} id */
function click(id) {
  const button = document.getElementById(id);
  if (!button?.closest("[hidden]")) button?.click();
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

/** @param {{keys: string}} shortcut */
function platformKeys({ keys }) {
  return keys.replace(/^\w+/, (modifier) => MODIFIERS[modifier] ?? modifier);
}

/** @param {{keys: string}} shortcut */
function getKeycaps(shortcut) {
  /** @type {Readonly<Record<string, string>>} */
  const keycaps = IS_APPLE ? APPLE_KEYCAPS : { Control: t("shortcuts.control_key") };
  return platformKeys(shortcut).split("+").map((key) => keycaps[key] ?? key);
}

function showHelp() {
  const close = make("button", "", t("shortcuts.close"));
  const title = make("h2", "", t("shortcuts.title"));
  title.id = "shortcuts-title";
  const state = make("p", "", enabled.isOn ? t("shortcuts.on") : t("shortcuts.off"));
  const rows = SHORTCUTS.map((shortcut) => makeHelpRow(getKeycaps(shortcut), t(shortcut.text)));
  rows.push(makeHelpRow(["Esc"], t("shortcuts.escape")));
  const form = make("form", "", title, make("dl", "", ...rows), state, close);
  form.method = "dialog";
  const dialog = make("dialog", "shortcuts", form);
  dialog.setAttribute("aria-labelledby", title.id);
  openDialog(dialog);
}

/**
 * @param {string[]} keys
 * @param {string} label
 */
function makeHelpRow(keys, label) {
  const keycaps = keys.flatMap((key) => [" + ", make("kbd", "", key)]).slice(1);
  return make("div", "", make("dt", "", make("bdi", "", ...keycaps)), make("dd", "", label));
}
