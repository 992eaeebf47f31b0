/**
 * Pauses and resumes the agent's alerts, and shows a banner above the lists while they are paused.
 */

import { t, watchLanguage } from "../../ui/i18n.js";
import { describeError } from "../../net/failures.js";
import { serverNow } from "../../client/clock.js";
import { byId, setText } from "../../ui/dom.js";
import { showError } from "../../ui/toasts.js";
import { formatDueTime, watchTime } from "../../shell/relative-time.js";
import { Resource } from "../../net/resource.js";
import { ownNode } from "../../net/own-node.js";
import { fetchPauseEnd, pauseChanges } from "../../shell/pause.js";

const RECHECK_MS = 5 * 60_000;
const SPREAD_MS = 30_000; // one customer can alert hundreds of desks

/** The end of the pause, in milliseconds since 1970. */
const end = new Resource(fetchPauseEnd, render, { hasEvents: false });
let recheckedAt = performance.now();

export function activatePause() {
  byId("pause-end", HTMLElement).addEventListener("click", () => setPause(null));
  document.addEventListener("visibilitychange", () => document.hidden || end.refresh());
  pauseChanges?.addEventListener("message", () => end.refresh());
  watchLanguage(render);
  watchTime(() => (isPaused() ? end.refresh() : render())); // another device may have ended it
  end.open("");
}

/** Call this after an alert. No event reports a pause that another device has begun. */
export function recheckPause() {
  if (performance.now() - recheckedAt < RECHECK_MS) return;
  recheckedAt = performance.now();
  setTimeout(() => end.refresh(), Math.random() * SPREAD_MS);
}

export function isPaused() {
  return (end.data ?? 0) > serverNow();
}

/** @param {number | null} pausedUntil milliseconds since 1970; null resumes alerts */
export async function setPause(pausedUntil) {
  try {
    await ownNode.changes.send("/api/me/alerts", { body: { pausedUntil }, repeat: "never" });
    end.set("", pausedUntil ?? 0);
    pauseChanges?.postMessage(null);
  } catch (error) {
    showError(describeError(error));
  }
}

function render() {
  const text = isPaused() ? t("pause.until", { time: formatDueTime(new Date(end.data ?? 0)) }) : "";
  byId("pause-strip", HTMLElement).hidden = text === "";
  setText(byId("pause-text", HTMLElement), text);
}
