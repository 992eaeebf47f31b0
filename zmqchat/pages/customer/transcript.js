/**
 * Exports the conversation as a text file.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../client/protocol.js").Message} Message
 */

import { displayText, markAutomatic } from "../chat/quote.js";
import { make } from "../ui/dom.js";
import { dateFormatter, t } from "../ui/i18n.js";

const PAGE_SIZE = 100;

const formatTime = dateFormatter({ dateStyle: "medium", timeStyle: "short" });

/**
 * Load the complete history and save it as a download.
 * @param {Api} api
 * @param {{user: string, displayName: string}} person the customer
 */
export async function downloadTranscript(api, { user, displayName }) {
  /** @type {Message[]} */
  let messages = [];
  for (let hasMore = true; hasMore; ) {
    const before = messages[0]?.seq;
    const page = await api.history(user, before === undefined ? {} : { before }, PAGE_SIZE);
    messages = [...page.messages, ...messages];
    hasMore = page.hasMore;
  }
  const lines = messages.map((message) => {
    const { createTime, sender, agent, msg, file } = message;
    const author = sender === user ? displayName : markAutomatic(agent ?? t("service.name"), message);
    const text = displayText(message, true) + (file && file.name !== msg ? ` [${file.name}]` : "");
    return [formatTime(new Date(createTime)), `${author}: ${text}\n`].join("  ");
  });
  const url = URL.createObjectURL(new Blob(lines, { type: "text/plain;charset=utf-8" }));
  const link = make("a");
  link.href = url;
  link.download = `${t("service.name")}.txt`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000); // the browser may read it later
}
