/** Explains why a request of the editor failed. */

import { describeError } from "../../net/failures.js";
import { Refused } from "../../client/rest.js";
import { setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key>>} by reason or error code */
const PROBLEMS = {
  exists: "replies.taken",
  placeholder: "replies.has_placeholder",
  picture: "replies.picture_expired",
  not_a_picture: "replies.not_a_picture",
  message_too_large: "replies.too_long",
  setting_conflict: "replies.conflict",
};

/**
 * @param {HTMLElement} errorLabel
 * @param {() => Promise<unknown>} action
 * @returns {Promise<boolean>} whether it succeeded
 */
export async function showProblemOf(errorLabel, action) {
  setText(errorLabel, "");
  try {
    await action();
    return true;
  } catch (error) {
    const key = error instanceof Refused && PROBLEMS[error.data?.reason ?? error.code];
    setText(errorLabel, key ? t(key) : describeError(error));
    return false;
  }
}
