/** The errors that users of the client see. Each has a stable code. */

import { RateLimited, Refused, rethrowUnexpected, Unreachable } from "../rest.js";

export class ClientError extends Error {
  /**
   * @param {string} code
   * @param {string} message for developers; it may change
   */
  constructor(code, message) {
    super();
    this.code = code;
    this.message = message; // assigned, so that JSON.stringify includes it
  }
}

/** The site gave no valid token. Like a network failure, this may pass, so it is retried. */
export class TokenFailed extends Unreachable {}

/** @type {Readonly<Record<string, string>>} */
const CODES_BY_CLOSE_CODE = { 4501: "superseded", 4502: "disabled" };

/** @param {unknown} error a failed request; anything else is a bug, and is thrown again */
export function toClientError(error) {
  rethrowUnexpected(error);
  const { message } = error;
  if (error instanceof Refused) return new ClientError(error.code, message);
  if (error instanceof RateLimited) return new ClientError("rate_limited", message);
  if (error instanceof TokenFailed) return new ClientError("token_failed", message);
  return unreachable();
}

export function unreachable() {
  // A browser does not reveal whether a request failed because of its origin.
  const hint = "check the network, the option url, and that the site lists this page's origin";
  return new ClientError("unreachable", `no node responds; ${hint}`);
}

/** @param {{cause: string, text: string}} state its cause is a close code or an error code */
export function toCloseError({ cause, text }) {
  const code = Number(cause) ? (CODES_BY_CLOSE_CODE[cause] ?? "disconnected") : cause;
  return new ClientError(code, text);
}
