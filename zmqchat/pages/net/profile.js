/**
 * API calls for the agent's own profile and password, sent to the node that served this page.
 *
 * @typedef {object} Profile
 * @property {string} user
 * @property {string} displayName
 * @property {string} email "" if there is none
 * @property {boolean} emailConfirmed only then does the address get alerts and password links
 * @property {boolean} canSendMail
 * @property {string | null} picture
 * @property {boolean} isPublic whether the agent agrees to be shown to customers
 * @property {boolean} showAgents whether the admin allows showing agents to customers
 *
 * @typedef {object} ProfileChange
 * @property {string} [displayName]
 * @property {string} [picture] "" removes the picture
 * @property {boolean} [isPublic]
 * @property {string} [email] "" removes the address
 * @property {string} [currentPassword] required with `email`
 */

import { requestOwnNode, SIGN_IN_TIMEOUT_MS } from "./account.js";
import { ownNode, sendFormRequest } from "./own-node.js";

const PROFILE_PATH = "/api/profile";
const RESET_PATH = "/api/password-reset";

/** Holds the token of a confirmation link in the tab's storage, while the agent signs in. */
export const CONFIRMATION_KEY = "zmqchat-confirm-address";

/** @returns {Promise<Profile>} */
export function fetchProfile() {
  return fetchData(PROFILE_PATH);
}

/**
 * @param {ProfileChange} changes
 * @returns {Promise<Profile>}
 */
export function updateProfile(changes) {
  return post(PROFILE_PATH, changes);
}

/**
 * @param {string} currentPassword
 * @param {string} password
 */
export async function changePassword(currentPassword, password) {
  await post(`${PROFILE_PATH}/password`, { currentPassword, password });
}

/**
 * @param {string} token
 * @returns {Promise<Profile>}
 */
export function confirmAddress(token) {
  return post(`${PROFILE_PATH}/email/confirm`, { token });
}

/** @returns {Promise<Profile>} */
export function requestConfirmationLink() {
  return post(`${PROFILE_PATH}/email/link`, {});
}

/** @returns {Promise<boolean>} */
export async function canResetPassword() {
  return (await fetchData(RESET_PATH)).available;
}

/**
 * @param {string} name the account name or e-mail address
 * @param {string} language the language to send the e-mail in
 */
export async function requestResetLink(name, language) {
  await fetchData(RESET_PATH, { name, language });
}

/**
 * @param {string} token
 * @returns {Promise<string>} the name with which the link's account signs in
 */
export async function checkResetLink(token) {
  const { signInName } = await fetchData(`${RESET_PATH}/check`, { token });
  return signInName;
}

/**
 * Set a new password and sign in.
 * @param {string} token
 * @param {string} password
 * @param {object} [factor] the answer to a second-factor challenge
 * @returns {Promise<import("../client/protocol.js").Account>}
 */
export function resetPassword(token, password, factor) {
  return fetchData(`${RESET_PATH}/complete`, { token, password, factor });
}

/**
 * @param {string} path
 * @param {object} body
 */
async function post(path, body) {
  const request = { path, body, timeoutMs: SIGN_IN_TIMEOUT_MS };
  return (await sendFormRequest(ownNode, request)).data;
}

/**
 * @param {string} path
 * @param {object} [body]
 */
async function fetchData(path, body) {
  return (await requestOwnNode({ path, body, timeoutMs: SIGN_IN_TIMEOUT_MS })).data;
}
