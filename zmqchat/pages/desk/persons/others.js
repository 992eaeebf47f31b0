/**
 * The open customer's other e-mail threads and linked conversations, with their current state.
 *
 * @typedef {object} OtherConversation
 * @property {string} conversation
 * @property {string} title
 * @property {string} time of its last message
 * @property {import("../../client/protocol.js").Case | null} case
 * @property {import("./person.js").Related} [linked]
 */

import { t } from "../../ui/i18n.js";
import { person, roster } from "../components.js";

/** @returns {OtherConversation[]} in the order of `compareOthers` */
export function listOthers() {
  const threads = person.threads.map((one) => describe(one, one.subject || t("email.no_subject")));
  const linked = person.linked.map((one) => ({
    ...describe(one, one.subject || one.displayName),
    linked: one,
  }));
  return [...threads, ...linked].sort(compareOthers);
}

/**
 * Order waiting conversations first, then open ones, and each group by time, newest first.
 * @param {Pick<OtherConversation, "case" | "time">} left
 * @param {Pick<OtherConversation, "case" | "time">} right
 */
export function compareOthers(left, right) {
  const rank = (/** @type {typeof left} */ one) =>
    one.case?.waitingSince ? 2 : Number(one.case?.status === "open");
  return rank(right) - rank(left) || right.time.localeCompare(left.time);
}

/**
 * @param {{conversation: string, updateTime: string, case?: OtherConversation["case"]}} loaded
 * @param {string} title
 */
function describe({ conversation, updateTime, case: state = null }, title) {
  const live = roster.summary(conversation);
  return { conversation, title, time: live.lastTime || updateTime, case: live.case ?? state };
}
