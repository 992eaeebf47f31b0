/**
 * Whether the settings allow sending alerts and password links; follows settings/merging.py.
 *
 * @typedef {Pick<import("../cards.js").Card, "values" | "secret">} Card
 */

/**
 * A mailbox sends them only if no mail server is entered, not even an incomplete one.
 * @param {Card} mail
 * @param {Card[]} mailboxes
 */
export function hasSender(mail, mailboxes) {
  const { server } = mail.values;
  return server ? isServerComplete(mail) : mailboxes.some(canMailboxSend);
}

/** @param {Card} mail */
export function isServerComplete({ values, secret }) {
  const { server, sender, user } = values;
  return Boolean(server && sender && (!user || isUsable(secret)));
}

/** @param {Card} mailbox */
function canMailboxSend({ values, secret }) {
  const { enabled, imap_server: imap, smtp_server: smtp } = values;
  const needsLogin = imap || secret !== "none";
  return enabled && smtp && (!needsLogin || isUsable(secret));
}

/** @param {Card["secret"]} secret */
function isUsable(secret) {
  return secret === "stored" || secret === "file";
}
