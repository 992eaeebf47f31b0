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

/** The end of the pause, in milliseconds since 1970. */
const end = new Resource(
  async () => (await ownNode.get("/api/me/alerts")).data.pausedUntil ?? 0,
  render,
  { hasEvents: false },
);

export function activatePause() {
  byId("pause-end", HTMLElement).addEventListener("click", () => setPause(null));
  document.addEventListener("visibilitychange", () => document.hidden || end.refresh());
  watchLanguage(render);
  watchTime(render);
  end.open("");
}

export function isPaused() {
  return (end.data ?? 0) > serverNow();
}

/** @param {number | null} pausedUntil milliseconds since 1970; null resumes alerts */
export async function setPause(pausedUntil) {
  try {
    await ownNode.changes.send("/api/me/alerts", { body: { pausedUntil }, repeat: "never" });
    end.set("", pausedUntil ?? 0);
  } catch (error) {
    showError(describeError(error));
  }
}

function render() {
  const text = isPaused() ? t("pause.until", { time: formatDueTime(new Date(end.data ?? 0)) }) : "";
  byId("pause-strip", HTMLElement).hidden = text === "";
  setText(byId("pause-text", HTMLElement), text);
}
