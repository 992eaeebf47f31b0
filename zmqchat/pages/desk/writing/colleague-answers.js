/**
 * Loads colleagues' answers that have not left yet. Its key is the open conversation.
 *
 * @typedef {{author: string, agent: string, msg: string, dueAt: string,
 *   clientId: string, formatted?: boolean}} ScheduledAnswer
 */

import { api } from "../../chat/session.js";
import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { account, render } from "../components.js";

export const colleagueAnswers = new Resource(fetchAnswers, render);

/**
 * @param {string} user
 * @returns {Promise<ScheduledAnswer[]>}
 */
async function fetchAnswers(user) {
  const result = await nullIfNotFound(
    api.get("/api/conversations/{user}/scheduled", { params: { user } }),
  );
  return (result?.data ?? []).filter(({ author }) => author !== account?.user);
}
