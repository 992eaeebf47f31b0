/** Requests with an identity that the page does not use, or no longer uses. */

import { nodes } from "../chat/session.js";
import { Credentials } from "../client/credentials.js";
import { Api } from "../net/api.js";

/** @param {string} token */
export function makeApi(token) {
  const credentials = new Credentials(true);
  credentials.setBearerToken(token);
  return new Api(nodes, credentials);
}
