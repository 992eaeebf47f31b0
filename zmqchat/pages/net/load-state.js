/**
 * Shows slow and failed requests. base.css delays the progress, so a quick response shows nothing.
 *
 * @typedef {{state: "loading" | "loaded" | "failed", error?: Error | null}} LoadState
 */

import { describeError } from "./failures.js";
import { Refused } from "../client/rest.js";
import { announce, announceChanges } from "../ui/announcer.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

/** @type {LoadState} */
export const LOADED = { state: "loaded" };

const SLOW_CHANGE_MS = 2000;

/** @type {Set<import("./changes.js").Changes>} */
const watchedChanges = new Set();
/** @type {(() => void) | undefined} */
let updatePendingLine;

/**
 * Show progress or a failure as the first line of a container. The line is its `::before`, so the
 * caller keeps control of the children.
 * @param {HTMLElement} element
 * @param {LoadState} load
 * @param {string} whatIsMissing a translated heading
 */
export function showLoadState(element, { state, error }, whatIsMissing) {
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
  announce(text);
}

/**
 * Show one line while any change is slow. All callers on a page share the line.
 * @param {import("./changes.js").Changes} changes
 */
export function showPendingChanges(changes) {
  updatePendingLine ??= addPendingLine();
  watchedChanges.add(changes);
  changes.watchers.add(updatePendingLine);
}

function addPendingLine() {
  const line = document.body.appendChild(make("div", "pending-changes"));
  announceChanges(line);
  const dialogObserver = new MutationObserver(() => moveToFront(line));
  /** @type {number | undefined} */
  let timer;
  return () => {
    if ([...watchedChanges].some(({ pendingCount }) => pendingCount > 0)) {
      moveToFront(line);
      dialogObserver.observe(document.body, {
        subtree: true,
        childList: true,
        attributeFilter: ["open"],
      });
      // With a delay in CSS, screen readers could announce every quick change.
      timer ??= setTimeout(() => setText(line, t("status.still_trying")), SLOW_CHANGE_MS);
      return;
    }
    dialogObserver.disconnect();
    clearTimeout(timer);
    timer = undefined;
    setText(line, "");
    if (line.parentNode !== document.body) document.body.append(line);
  };
}

/**
 * A modal dialog covers everything outside it.
 * @param {HTMLElement} line
 */
function moveToFront(line) {
  const dialogs = [...document.querySelectorAll("dialog[open]:not([role=menu])")];
  const parent = dialogs.at(-1) ?? document.body;
  if (line.parentNode !== parent) parent.append(line);
}

/**
 * @param {string} whatIsMissing
 * @param {LoadState["error"]} error
 */
export function describeMissing(whatIsMissing, error) {
  const outlook = error instanceof Refused ? describeError(error) : t("status.still_trying");
  const missing = t("files.load_failed", { reason: whatIsMissing });
  return `${missing} · ${outlook}`;
}
