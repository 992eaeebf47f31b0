/** Tells the agent what became of a letter, also if its request was resumed after a reload. */

import { describeError } from "../../net/failures.js";
import { t } from "../../ui/i18n.js";
import { showError, showToast } from "../../ui/toasts.js";
import { chat } from "../components.js";
import { showProblem } from "./parts.js";
import { letterStore } from "./state/desk-store.js";

export function activateNotices() {
  letterStore.onNotice(({ kind, id, error }) => {
    if (kind === "copied") showToast(t("letter.copied"), "bad");
    else if (kind === "too-late") showError(t("letter.too_late"));
    else if (kind === "undo-failed") showError(describeError(error));
    // For "unseen", the thread shows the row itself.
    else if (kind === "refused" && error?.code !== "unseen")
      showFailure(id, error?.code === "no_file" ? t("letter.files_expired") : describeError(error));
  });
}

/**
 * @param {string} id a letter that the agent may have left
 * @param {string} text
 */
export function showFailure(id, text) {
  if (id === chat.composer.letter?.id) showProblem(text);
  else showError(`${t("route.email")} · ${text}`);
}
