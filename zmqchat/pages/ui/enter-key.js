/**
 * The Enter key preference for messages and notes: send, or insert a new line.
 *
 * On-screen keyboards have no usable Shift+Enter, so on touch devices Enter inserts a new line by
 * default. Ctrl+Enter and Cmd+Enter always send.
 *
 * @typedef {"send" | "line"} EnterAction
 */

import { browserStorage } from "./browser/storage.js";

const STORAGE_KEY = "zmqchat-enter";

const touchQuery = matchMedia("(pointer: coarse)");

/** @type {(() => void)[]} */
const watchers = [];

touchQuery.addEventListener("change", notifyWatchers);

/** Whether the device probably has an on-screen keyboard. */
export function hasTouchKeyboard() {
  return touchQuery.matches;
}

/** @returns {EnterAction} */
export function getEnterAction() {
  const choice = browserStorage.get(STORAGE_KEY);
  if (choice === "send" || choice === "line") return choice;
  return hasTouchKeyboard() ? "line" : "send";
}

/** @param {string} action "send" or "line" */
export function setEnterAction(action) {
  browserStorage.set(STORAGE_KEY, action);
  notifyWatchers();
}

/** @param {() => void} onChanged called after each change */
export function watchEnterAction(onChanged) {
  watchers.push(onChanged);
}

/**
 * Whether a key press means "send".
 * @param {KeyboardEvent} event
 */
export function isSendKey(event) {
  if (event.key !== "Enter") return false;
  if (event.ctrlKey || event.metaKey) return true;
  return !event.shiftKey && !event.altKey && getEnterAction() === "send";
}

function notifyWatchers() {
  for (const onChanged of watchers) onChanged();
}
