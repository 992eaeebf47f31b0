/**
 * Loads colleagues' answers that have not left yet. Its key is the open conversation.
 *
 * @typedef {{author: string, agent: string, msg: string, dueAt: string,
 *   clientId: string, formatted?: boolean, authorDisabled?: boolean, holdIfAnswered?: boolean}} ScheduledAnswer
 */

import { api } from "../../chat/session.js";
import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { account, render } from "../components.js";

export const colleagueAnswers = new Resource(fetchAnswers, render);
/** @type {Set<(conversation: string, clientIds: string[]) => void>} get the agent's own answers */
export const ownAnswerWatchers = new Set();

/**
 * @param {string} user
 * @returns {Promise<ScheduledAnswer[]>}
 */
async function fetchAnswers(user) {
  const entries = `/api/conversations/${encodeURIComponent(user)}/entries`;
  /** @type {ScheduledAnswer[]} */
  const answers = (await api.takeIncluded(entries, "scheduled")) ?? (await requestAnswers(user));
  const own = answers.filter(({ author }) => author === account?.user);
  const clientIds = own.map(({ clientId }) => clientId);
  if (account) for (const watcher of ownAnswerWatchers) watcher(user, clientIds);
  return answers.filter(({ author }) => author !== account?.user);
}

/** @param {string} user */
async function requestAnswers(user) {
  const request = api.get("/api/conversations/{user}/scheduled", { params: { user } });
  return (await nullIfNotFound(request))?.data ?? [];
}
