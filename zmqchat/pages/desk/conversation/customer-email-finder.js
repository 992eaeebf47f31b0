/**
 * Finds an e-mail address in a customer's messages.
 *
 * @typedef {import("../../client/protocol.js").Message} Message
 */

import { lastAddress } from "../../ui/email-address.js";

/** @type {WeakMap<Message, {text: string, address: string}>} the desk renders often */
const searched = new WeakMap();

/**
 * @param {Message[]} messages oldest first
 * @param {string} customer
 * @returns {string} the last address that the customer wrote, or ""
 */
export function findEmail(messages, customer) {
  for (let i = messages.length - 1; i >= 0; i--) {
    const message = messages[i];
    const { sender, msg: text, file, withdrawn } = message;
    if (sender !== customer || withdrawn || text === file?.name) continue; // such as logo@2x.png
    let result = searched.get(message);
    if (result?.text !== text) searched.set(message, (result = { text, address: lastAddress(text) }));
    if (result.address) return result.address;
  }
  return "";
}
