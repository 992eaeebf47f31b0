/** Connects an agent's pending texts to the nodes and to the browser's other tabs. */

import { desk, observers } from "../../chat/session.js";
import { KEY } from "../../client/protocol.js";
import { PendingTexts, PendingTextStorage } from "../../compose/pending-texts.js";
import { browserStorage } from "../../ui/browser/storage.js";
import { conversationErased } from "../state/signals.js";
import { cancelScheduled, schedule } from "./schedule-requests.js";

const TAKE_OVER_MS = 5000; // the tab that started a request may have been closed

/**
 * @param {string} user
 * @param {import("../../net/api.js").Api} api
 */
export function openPendingTexts(user, api) {
  const stored = new PendingTextStorage(user, browserStorage);
  return keepSending(new PendingTexts(stored, (text, signal) => send(api, text, signal)));
}

/**
 * Finish the requests after a reload, and those of a tab that was closed.
 * @param {PendingTexts} pending
 */
export function keepSending(pending) {
  const { stored } = pending;
  /** @type {number | undefined} */
  let timer;
  addEventListener("storage", ({ key }) => {
    if (!key?.startsWith(stored.prefix)) return;
    pending.onChanged();
    clearTimeout(timer);
    timer = setTimeout(() => pending.resume(), TAKE_OVER_MS);
  });
  observers.push({
    onEvent: ({ key }) => {
      if (key === KEY.WELCOME) pending.resume();
    },
  });
  conversationErased.subscribe((name) => pending.forget(name));
  return pending;
}

/**
 * @param {import("../../net/api.js").Api} api
 * @param {import("../../compose/pending-texts.js").PendingText} text
 * @param {AbortSignal} signal
 */
function send(api, { kind, conversation, message }, signal) {
  if (kind === "note") {
    return api.changes.send("/api/conversations/{user}/entries", {
      params: { user: conversation },
      body: message,
      repeat: "until-done",
      signal,
    });
  }
  if (kind === "schedule") return schedule(api, message, signal);
  return cancelScheduled(api, desk, message.clientId, signal);
}
