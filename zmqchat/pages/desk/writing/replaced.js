/**
 * Finds out whether an agent has answered from another browser since she wrote a chat message that
 * is still unsent. No DOM.
 *
 * @typedef {import("../../client/unsent-storage.js").SavedMessage} SavedMessage
 * @typedef {import("../../net/api.js").Api} Api
 */

import { ProxyRefused, Refused, rethrowUnexpected } from "../../client/rest.js";

const PART_NUMBER = /\.\d+$/; // the further messages of a letter add it to the letter's id

/**
 * @param {Api} api
 * @param {SavedMessage} unsent
 * @param {(clientId: string) => boolean} isFromThisBrowser
 * @returns {Promise<boolean | null>} null if no node has responded
 */
export async function isReplaced(api, unsent, isFromThisBrowser) {
  try {
    const params = { user: unsent.conversation };
    const { data: ownSeqs } = await api.get("/api/conversations/{user}/own-messages", { params });
    if (ownSeqs.length === 0) return false;
    const messages = await loadSince(api, unsent);
    // Only the acknowledgement was lost, and a repeat gets it again.
    if (messages.some(({ clientId }) => clientId === unsent.clientId)) return false;
    return messages
      .filter(({ seq, withdrawn, interim }) => ownSeqs.includes(seq) && !withdrawn && !interim)
      .filter(({ createTime }) => Date.parse(createTime) > unsent.writtenAt)
      .some(({ clientId }) => !isFromThisBrowser(clientId?.replace(PART_NUMBER, "") ?? ""));
  } catch (error) {
    rethrowUnexpected(error);
    // Asking again would not help. Without access, the message itself is refused too.
    return error instanceof Refused || error instanceof ProxyRefused ? false : null;
  }
}

/**
 * Load at least the messages that were stored since this one was written.
 * @param {Api} api
 * @param {SavedMessage} unsent
 */
async function loadSince(api, { conversation, writtenAt }) {
  let page = await api.history(conversation);
  const messages = [...page.messages];
  while (page.hasMore && Date.parse(messages[0].createTime) >= writtenAt) {
    page = await api.history(conversation, { before: messages[0].seq });
    messages.unshift(...page.messages);
  }
  return messages;
}
