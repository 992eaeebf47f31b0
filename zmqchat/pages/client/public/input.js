/** Validates the arguments of the public calls. */

import { newClientId } from "../client-id.js";
import { MAX_COMMENT_BYTES, toWellFormed } from "../protocol.js";
import { ClientError } from "./errors.js";
import { requireApis } from "./runtime.js";

/**
 * @typedef {object} Options
 * @property {string | string[]} url The address of a node, or of several.
 * @property {string} [site] The website's name, as in the widget's `data-site`.
 * @property {string} [name] The name of a new guest.
 * @property {() => Promise<string | null> | string | null} [getToken] Returns a new token for the
 *   signed-in user, or null for a guest.
 * @property {Storage | import("./async-item.js").AsyncStorage | null} [storage] By default
 *   `localStorage`; null stores nothing.
 */

/**
 * @typedef {object} SendOptions
 * @property {File} [file]
 * @property {number} [replyTo] The `seq` of a message to quote.
 * @property {string} [team] The `id` of one of `state.teams`; only the first message counts.
 * @property {boolean} [wantsPerson] Asks a bot to leave the conversation to a person.
 */

/** @typedef {ReturnType<typeof toNewMessage>} NewMessage */

// The protocol's limits. A node closes the socket for a much larger message, instead of refusing it.
const MAX_MESSAGE_BYTES = 65_536;
const MAX_PAGE_LENGTH = 1000;
const MAX_TEAM_LENGTH = 64;

/**
 * @param {Options} options
 * @returns {string[]} the nodes' URLs
 */
export function checkOptions(options) {
  const urls = [options?.url].flat();
  const areUrls = urls.length > 0 && urls.every((url) => /^https?:\/\/[^/\s?#]+\/?$/i.test(url));
  expect(areUrls, "url", "an address without a path; add http:// or https:// if it is missing");
  expect(["function", "undefined"].includes(typeof options.getToken), "getToken", "a function");
  checkNames(options, ["url", "site", "name", "getToken", "storage"]);
  return urls;
}

/**
 * @param {string} text
 * @param {SendOptions} options
 * @param {string | undefined} site
 */
export function toNewMessage(text, options, site) {
  checkNames(options, ["file", "replyTo", "team", "wantsPerson"]);
  const { file, replyTo, team, wantsPerson } = options;
  expect(typeof text === "string", "text", "a string");
  expect(!file || typeof file.name === "string", "file", "a File");
  expect(!replyTo || Number.isSafeInteger(replyTo), "replyTo", "the seq of a message");
  expect(!team || team.length <= MAX_TEAM_LENGTH, "team", "the id of a team");
  if (!file && text.trim() === "") throw new ClientError("empty_message", "the text is empty");
  checkSize(text, MAX_MESSAGE_BYTES);
  requireApis("crypto.getRandomValues");
  const type = file?.type || "application/octet-stream";
  // The query and the fragment may hold secrets.
  const page = globalThis.location?.href.split(/[?#]/)[0].slice(0, MAX_PAGE_LENGTH);
  return {
    clientId: newClientId(),
    msg: toWellFormed(text),
    file: file ? { id: "", name: file.name, type, bytes: file.size } : null,
    content: file,
    replyTo: replyTo || undefined,
    wantsPerson: wantsPerson ? true : undefined,
    route: { site, page, language: globalThis.navigator?.language, team: team || undefined },
  };
}

/**
 * @param {string} rating
 * @param {string} comment
 */
export function checkRating(rating, comment) {
  expect(rating === "good" || rating === "bad", "rating", '"good" or "bad"');
  expect(typeof comment === "string", "comment", "a string");
  checkSize(comment, MAX_COMMENT_BYTES);
}

/** @param {{id: string}} file */
export function checkFile(file) {
  expect(Boolean(file?.id), "file", "the file of a stored message");
}

/**
 * Refuse options that would be ignored, such as `token`, or a file without its braces.
 * @param {object} options
 * @param {string[]} names
 */
function checkNames(options, names) {
  const isObject = String(options) === "[object Object]";
  const isValid = isObject && Object.keys(options).every((name) => names.includes(name));
  expect(isValid, "options", `{${names.join(", ")}}`);
}

/**
 * @param {string} text
 * @param {number} maxBytes
 */
function checkSize(text, maxBytes) {
  requireApis("TextEncoder");
  if (new TextEncoder().encode(text).length <= maxBytes) return;
  throw new ClientError("message_too_large", `the text has more than ${maxBytes} bytes`);
}

/**
 * @param {boolean} isValid
 * @param {string} name
 * @param {string} expected
 */
function expect(isValid, name, expected) {
  if (!isValid) throw new ClientError("bad_argument", `${name}: expected ${expected}`);
}
