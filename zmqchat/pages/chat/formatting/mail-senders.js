/** Names the real sender of e-mails that a person in copy has written into the customer's chat. */

const MAIL_ID = /^email:[0-9a-f]+:/; // the same for all messages of one e-mail
const SENDER_LINE = /^\[from (\S+@\S+)\]\n\n/; // as in features/email/intake/content.py

/**
 * @param {import("../bubble.js").Entry[]} entries changed in place
 * @param {import("../../client/protocol.js").Message[]} messages one for each entry
 */
export function nameMailSenders(entries, messages) {
  const mails = messages.map(({ clientId }) => MAIL_ID.exec(clientId ?? "")?.[0]);
  for (const [index, entry] of entries.entries()) {
    const line = entry.isOwn && mails[index] && SENDER_LINE.exec(entry.text);
    if (!line) continue;
    entry.text = entry.text.slice(line[0].length);
    for (const part of entries.filter((_entry, other) => mails[other] === mails[index])) {
      Object.assign(part, { author: line[1], account: line[1], isOwn: false, isRead: false });
    }
  }
}
