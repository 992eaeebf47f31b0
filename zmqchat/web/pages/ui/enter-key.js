/**
 * The Enter key preference for messages and notes: send, or insert a new line.
 *
 * On-screen keyboards have no usable Shift+Enter, so there the default is a new line. Ctrl+Enter
 * and Cmd+Enter always send.
 *
 * @typedef {"send" | "line"} Meaning
 */

import { ofBrowser } from "./storage.js";

const CHOICE = "zmqchat-enter";

const touch = matchMedia("(pointer: coarse)");

/** @type {(() => void)[]} */
const watchers = [];

touch.addEventListener("change", tellAll);

/** Whether the device probably has an on-screen keyboard. */
export function hasTouchKeyboard() {
  return touch.matches;
}

/** @returns {Meaning} */
export function meaningOfEnter() {
  const choice = ofBrowser.recall(CHOICE);
  if (choice === "send" || choice === "line") return choice;
  return hasTouchKeyboard() ? "line" : "send";
}

/** @param {string} meaning "send" or "line" */
export function chooseEnter(meaning) {
  ofBrowser.remember(CHOICE, meaning);
  tellAll();
}

/** @param {() => void} changed called after each change */
export function watchEnter(changed) {
  watchers.push(changed);
}

/**
 * Whether a key press means "send". The caller must check for IME composition.
 * @param {KeyboardEvent} event
 */
export function isToSend(event) {
  if (event.key !== "Enter") return false;
  if (event.ctrlKey || event.metaKey) return true;
  return !event.shiftKey && !event.altKey && meaningOfEnter() === "send";
}

function tellAll() {
  for (const changed of watchers) changed();
}
