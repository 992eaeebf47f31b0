/**
 * Pauses and resumes the agent's alerts, and shows a banner above the lists while they are paused.
 */

import { t, watchLanguage } from "../../ui/i18n.js";
import { describeError } from "../../net/failures.js";
import { byId, setText } from "../../ui/dom.js";
import { showError } from "../../ui/toasts.js";
import { formatDueTime, watchTime } from "../../shell/relative-time.js";
import { ownNode } from "../../net/own-node.js";
import { pause } from "../../shell/pause.js";

export function activatePause() {
  byId("pause-end", HTMLElement).addEventListener("click", () => setPause(null));
  pause.onChanged = render;
  watchLanguage(render);
  watchTime(render);
  render();
}

export function isPaused() {
  return pause.isActive;
}

/** @param {number | null} pausedUntil milliseconds since 1970; null resumes alerts */
export async function setPause(pausedUntil) {
  try {
    await ownNode.changes.send("/api/me/alerts", { body: { pausedUntil }, repeat: "never" });
    pause.set(pausedUntil);
  } catch (error) {
    showError(describeError(error));
  }
}

function render() {
  const text = isPaused() ? t("pause.until", { time: formatDueTime(new Date(pause.end)) }) : "";
  byId("pause-strip", HTMLElement).hidden = text === "";
  setText(byId("pause-text", HTMLElement), text);
}
