/**
 * Shows slow and failed requests. base.css delays the progress, so a quick response shows nothing.
 *
 * @typedef {{state: "loading" | "loaded" | "failed", error?: Error | null}} LoadState
 */

import { describeError } from "./failures.js";
import { Refused } from "../client/rest.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

/** @type {LoadState} */
export const LOADED = { state: "loaded" };

const SLOW_CHANGE_MS = 2000;
const ANNOUNCEMENT_MS = 5000;

/** @type {HTMLElement | undefined} */
let failureRegion;

/**
 * Show progress or a failure as the first line of a container. The line is its `::before`, so the
 * caller keeps control of the children.
 * @param {HTMLElement} element
 * @param {LoadState} load
 * @param {string} whatIsMissing a translated heading
 */
export function showLoadState(element, { state, error }, whatIsMissing) {
  failureRegion ??= addLiveRegion("unseen", "load-failures");
  const hadFailed = element.dataset.loadState === "failed";
  element.dataset.loadState = state;
  if (state === "loaded") {
    delete element.dataset.loadText;
    return;
  }
  const text = state === "failed" ? describeMissing(whatIsMissing, error) : t("status.loading");
  element.dataset.loadText = text;
  if (state !== "failed" || hadFailed || element.getClientRects().length === 0) return;
  // Screen readers can read generated content, but do not announce it.
  const announcement = failureRegion.appendChild(make("div", "", text));
  setTimeout(() => announcement.remove(), ANNOUNCEMENT_MS);
}

/**
 * Show one line while any change is slow. Call once per page.
 * @param {import("./changes.js").Changes} changes
 */
export function showPendingChanges(changes) {
  const line = addLiveRegion("pending-changes");
  /** @type {number | undefined} */
  let timer;
  changes.watchers.add(() => {
    if (changes.pendingCount > 0) {
      // With a delay in CSS, screen readers could announce every quick change.
      timer ??= setTimeout(() => setText(line, t("status.still_trying")), SLOW_CHANGE_MS);
      return;
    }
    clearTimeout(timer);
    timer = undefined;
    setText(line, "");
  });
}

/**
 * @param {string} whatIsMissing
 * @param {LoadState["error"]} error
 */
function describeMissing(whatIsMissing, error) {
  const outlook = error instanceof Refused ? describeError(error) : t("status.still_trying");
  const missing = t("files.load_failed", { reason: whatIsMissing });
  return `${missing} · ${outlook}`;
}

/** @param {string[]} classNames */
function addLiveRegion(...classNames) {
  const region = make("div", classNames.join(" "));
  region.setAttribute("aria-live", "polite");
  return document.body.appendChild(region);
}
