/**
 * Converts between the server's JSON and WebAuthn's binary values. Only recent browsers have
 * built-in functions for this.
 */

const IP_ADDRESS = /^([\d.]+|\[.*\])$/;

/** WebAuthn requires a secure context and a domain name. */
export const SUPPORTS_PASSKEYS =
  "PublicKeyCredential" in window && !IP_ADDRESS.test(location.hostname);

/** @param {any} options */
export async function createPasskey(options) {
  const publicKey = {
    ...options,
    challenge: decode(options.challenge),
    user: decodeId(options.user),
    excludeCredentials: options.excludeCredentials.map(decodeId),
  };
  return toJson(await navigator.credentials.create({ publicKey }), ["attestationObject"]);
}

/** @param {any} options */
export async function getPasskey(options) {
  const publicKey = {
    ...options,
    challenge: decode(options.challenge),
    allowCredentials: options.allowCredentials.map(decodeId),
  };
  return toJson(await navigator.credentials.get({ publicKey }), ["authenticatorData", "signature"]);
}

/**
 * @param {any} credential
 * @param {string[]} fields
 */
function toJson({ id, type, response }, fields) {
  const entries = ["clientDataJSON", ...fields].map((name) => [name, encode(response[name])]);
  return { id, rawId: id, type, response: Object.fromEntries(entries) };
}

/** @param {{id: string}} item */
function decodeId(item) {
  return { ...item, id: decode(item.id) };
}

/** @param {string} text in Base64URL */
function decode(text) {
  const binary = atob(text.replace(/-/g, "+").replace(/_/g, "/"));
  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}

/** @param {ArrayBuffer} data */
function encode(data) {
  const text = btoa(String.fromCharCode(...new Uint8Array(data)));
  return text.replace(/\+/g, "-").replace(/\//g, "_").replace(/=/g, "");
}
