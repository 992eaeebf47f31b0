/**
 * Reads a bot's buttons from messages.
 *
 * @typedef {import("./protocol.js").Message} Message
 */

/**
 * Return the newest message with buttons, if only its author has written since.
 * @param {readonly Message[]} messages
 */
export function findOffer(messages) {
  const author = messages.at(-1)?.agent;
  const found = [...messages].reverse().find(({ agent, buttons }) => buttons || agent !== author);
  return found?.buttons && found.agent === author ? found : undefined;
}

/**
 * Return a message's text without the labels that end it for clients without buttons.
 * @param {Message} message
 */
export function withoutButtonLabels({ msg, buttons }) {
  return buttons ? msg.slice(0, msg.lastIndexOf("\n\n")) : msg;
}
