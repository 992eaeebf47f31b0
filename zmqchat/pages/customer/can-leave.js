/** Decides whether a guest's chat gives way to another identity. */

import { desk } from "../chat/session.js";
import { rethrowUnexpected } from "../client/rest.js";
import { Drafts, REPLY_PREFIX } from "../compose/drafts.js";
import { openUnsentStorage } from "../compose/page-unsent-storage.js";
import { makeApi } from "./token-api.js";

/**
 * Whether a guest loses nothing by leaving: the chat is empty, or it is done and has been read.
 * @param {{user: string, token: string}} guest
 * @param {boolean} keepsHistory whether even a finished chat stays, as while the guest may be reading
 */
export async function canLeave({ user, token }, keepsHistory) {
  const api = makeApi(token);
  try {
    const { lastSeq, customerReadSeq } = await api.getReadState(user);
    if (lastSeq > 0) {
      if (keepsHistory || !(await api.getContactStatus(user)).done) return false;
      const { messages, hasMore } = await api.history(user, { after: customerReadSeq });
      if (hasMore || messages.some((one) => one.sender === desk && !one.withdrawn)) return false;
    }
    const hasDraft = !new Drafts(user).isEmpty || !new Drafts(user, REPLY_PREFIX).isEmpty;
    return !hasDraft && openUnsentStorage(user).all().length === 0;
  } catch (error) {
    rethrowUnexpected(error);
    return false;
  }
}
