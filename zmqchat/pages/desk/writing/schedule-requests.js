/**
 * The requests that schedule, list and cancel an agent's messages.
 *
 * @typedef {import("../../net/api.js").Api} Api
 * @typedef {import("../../compose/pending-texts.js").PendingText["message"]} Message
 * @typedef {import("./scheduled-list.js").ScheduledMessage} ScheduledMessage
 */

import { serverNow } from "../../client/clock.js";
import { CoalescedLoad } from "../../client/coalesced-load.js";
import { Refused, rethrowUnexpected, ServerError } from "../../client/rest.js";
import { isSignedOut } from "../../compose/pending-texts.js";

/**
 * Resolves if the message is scheduled or delivered, by this call or an earlier one.
 * @param {Api} api
 * @param {Message} message
 * @param {AbortSignal} signal
 */
export async function schedule(api, message, signal) {
  // A node sends an overdue message at once, even if a colleague has answered since.
  const isExpired = () => serverNow() >= message.deliverAt;
  try {
    return await api.changes.send("/api/messages", {
      body: message,
      repeat: "until-done",
      signal,
      isExpired,
    });
  } catch (error) {
    rethrowUnexpected(error);
    const isRefused = error instanceof Refused;
    if (signal.aborted || (isRefused && (isSignedOut(error) || error.code === "erased")))
      throw error;
    if (await isOnNode(api, message, signal)) return { data: {} };
    if (isRefused) throw error;
    throw new Refused("deliverAt has passed", "bad_argument", null, {
      reason: "time_out_of_range",
    });
  }
}

/**
 * @param {Api} api
 * @param {Message} message
 * @param {AbortSignal} signal
 */
async function isOnNode(api, { sender, clientId }, signal) {
  let isListed = false;
  const lookup = new CoalescedLoad(async () => {
    if (signal.aborted) return;
    const messages = await fetchScheduled(api, sender).catch((error) => {
      throw error instanceof ServerError ? new Refused(error.message, "internal") : error;
    });
    isListed = messages.some((one) => one.clientId === clientId);
  });
  await lookup.request();
  if (isListed) return true;
  try {
    // This stops a request that is still on its way, and says whether the message was delivered.
    await cancelScheduled(api, sender, clientId, signal);
    return false;
  } catch (error) {
    if (error instanceof Refused && error.code === "delivered") return true;
    throw error;
  }
}

/**
 * @param {Api} api
 * @param {string} sender
 * @param {string} clientId
 * @param {AbortSignal} signal
 */
export function cancelScheduled(api, sender, clientId, signal) {
  return api.changes.send("/api/messages/scheduled/{clientId}", {
    params: { clientId },
    body: { act: "cancel", sender, final: true },
    repeat: "until-done",
    signal,
  });
}

/**
 * @param {Api} api
 * @param {string} sender
 */
export async function fetchScheduled(api, sender) {
  /** @type {ScheduledMessage[]} */
  const messages = [];
  for (let hasMore = true; hasMore;) {
    const page = await api.get("/api/messages/scheduled", {
      query: { sender, after: messages.at(-1)?.clientId },
    });
    messages.push(.../** @type {ScheduledMessage[]} */ (/** @type {unknown} */ (page.data)));
    hasMore = page.hasMore;
  }
  return messages;
}
