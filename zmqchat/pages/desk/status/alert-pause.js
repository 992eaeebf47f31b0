/**
 * Pauses and resumes the agent's alerts, and shows a banner above the lists while they are paused.
 */

import { t, watchLanguage } from "../../ui/i18n.js";
import { postSignedIn, requestOwnNode } from "../../net/account.js";
import { describeError } from "../../net/failures.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { serverNow } from "../../client/clock.js";
import { byId, setText } from "../../ui/dom.js";
import { showError } from "../../ui/toasts.js";
import { formatDueTime, watchTime } from "../../shell/relative-time.js";

const PATH = "/api/me/alerts";

let endMs = 0; // end of the pause, in milliseconds since 1970
let changeCount = 0; // lets `load` ignore a response that predates a change

export function activatePause() {
  byId("pause-end", HTMLElement).addEventListener("click", () => setPause(null));
  document.addEventListener("visibilitychange", () => document.hidden || load());
  watchLanguage(render);
  watchTime(render);
  load();
}

export function isPaused() {
  return endMs > serverNow();
}

/** @param {number | null} pausedUntil milliseconds since 1970; null resumes alerts */
export async function setPause(pausedUntil) {
  try {
    await postSignedIn(PATH, { pausedUntil });
    changeCount += 1;
    endMs = pausedUntil ?? 0;
    render();
  } catch (error) {
    showError(describeError(error));
  }
}

async function load() {
  const oldCount = changeCount;
  try {
    const { data } = await requestOwnNode({ path: PATH });
    if (oldCount === changeCount) endMs = data.pausedUntil ?? 0;
    render();
  } catch (error) {
    rethrowUnexpected(error);
  }
}

function render() {
  const text = isPaused() ? t("pause.until", { time: formatDueTime(new Date(endMs)) }) : "";
  byId("pause-strip", HTMLElement).hidden = text === "";
  setText(byId("pause-text", HTMLElement), text);
}
