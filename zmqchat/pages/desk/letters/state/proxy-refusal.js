/**
 * A proxy's refusal proves nothing about an earlier attempt, by this tab or another one.
 *
 * @typedef {import("./requests.js").Change} Change
 * @typedef {import("./requests.js").LetterRecord} LetterRecord
 */

import { isProxyRefusal, ProxyRefused } from "../../../client/rest.js";

/**
 * Submit a change. If a proxy refuses it, read whether its Send has reached the node after all.
 * @param {Change} change
 * @param {(change: Change) => Promise<LetterRecord>} submit
 * @param {() => Promise<LetterRecord | null>} find
 */
export async function submitOrLookUp(change, submit, find) {
  const sentAs = change.act === "send" ? change.version : change.sentAs;
  try {
    return await submit(change);
  } catch (refusal) {
    if (!isProxyRefusal(refusal) || !sentAs) throw refusal;
    const record = await find().catch((error) => {
      throw error instanceof ProxyRefused ? refusal : error;
    });
    if (record?.version !== sentAs) throw refusal;
    if (change.act !== "undo" || record.state !== "held") return record;
    if (!change.options) throw refusal;
    // The Send is now confirmed, so Undo can omit the content, which the proxy may object to.
    return submit({ ...change, options: undefined });
  }
}
