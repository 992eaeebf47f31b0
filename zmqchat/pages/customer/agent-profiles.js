/**
 * Looks up the first name and picture of the agent who wrote a message. Nodes provide them only if
 * both the agent and an admin have agreed.
 *
 * @typedef {import("../chat/display-names.js").PublicProfile} PublicProfile
 */

import { api, names } from "../chat/session.js";
import { rethrowUnexpected } from "../client/rest.js";
import { showsAgentProfiles } from "./intro.js";

const RETRY_MS = 30_000;

/** @type {Map<string, Promise<PublicProfile | null>>} by display name */
const requests = new Map();

/** @param {string | null} agent a display name */
export async function loadProfile(agent) {
  if (agent === null || !showsAgentProfiles) return null;
  const request = requests.get(agent) ?? fetchProfile(agent);
  requests.set(agent, request);
  return request;
}

/** @param {string} agent */
async function fetchProfile(agent) {
  try {
    const profile = await api.getPublicProfile(agent);
    if (profile) names.setPublicProfile(agent, profile);
    return profile;
  } catch (error) {
    rethrowUnexpected(error);
    setTimeout(() => requests.delete(agent), RETRY_MS);
    return null;
  }
}
