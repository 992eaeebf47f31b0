/**
 * Exports the conversation as a text file.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").Message} Message
 */

import { make } from "../ui/dom.js";
import { formatted, say } from "../i18n.js";

const PAGE = 100;

const moment = formatted({ dateStyle: "medium", timeStyle: "short" });

/**
 * Load the complete history and save it as a download.
 * @param {Api} api
 * @param {{user: string, displayName: string}} person whose conversation it is
 */
export async function download(api, { user, displayName }) {
  /** @type {Message[]} */
  let messages = [];
  for (let hasMore = true; hasMore; ) {
    const before = messages[0]?.seq;
    const page = await api.history(user, before === undefined ? {} : { before }, PAGE);
    messages = [...page.messages, ...messages];
    hasMore = page.hasMore;
  }
  const lines = messages.map(({ createTime, sender, agent, msg, file }) => {
    const who = sender === user ? displayName : (agent ?? say("service.name"));
    const text = file && file.name !== msg ? `${msg} [${file.name}]` : msg;
    return [moment(new Date(createTime)), `${who}: ${text}\n`].join("  ");
  });
  const address = URL.createObjectURL(new Blob(lines, { type: "text/plain;charset=utf-8" }));
  const link = make("a");
  link.href = address;
  link.download = `${say("service.name")}.txt`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000); // the browser may read it later
}
