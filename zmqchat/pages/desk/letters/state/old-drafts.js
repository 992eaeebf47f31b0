/**
 * Converts the drafts that release 0.5 left in a browser. It kept an answer's text in the chat's
 * draft, and everything else under "answer/NAME", "forward/NAME", or another key for a new e-mail.
 *
 * @typedef {import("../../../compose/drafts.js").Drafts} Drafts
 */

import { EMPTY, isBlank, toContent } from "./content.js";

/**
 * @param {Drafts} mails
 * @param {Drafts} chats
 * @param {import("./store.js").LetterStore} store
 */
export function convertOldDrafts(mails, chats, store) {
  for (const key of mails.conversations) {
    const [, kind = "new", conversation] = /^(answer|forward)\/(.+)/.exec(key) ?? [];
    const old = parse(mails.get(key, () => false));
    const text = kind === "answer" ? readChatDraft(chats, conversation) : null;
    const content = toContent({
      ...old,
      ...text,
      kind,
      conversation,
      to: old.to || old.typedTo,
      forward: old.forward || null,
      forwardSeq: old.forwardSeq || null,
    });
    if (!isBlank(content, EMPTY)) store.change(store.begin({}).id, content);
    mails.forget(key);
    if (text) chats.forget(conversation);
  }
}

/**
 * Return the text of a chat's draft, unless it is on its way as a message.
 * @param {Drafts} chats
 * @param {string} conversation
 */
function readChatDraft(chats, conversation) {
  const msg = chats.get(conversation, (clientId) => clientId !== "");
  if (!msg.trim()) return null;
  const generated = Boolean(chats.getOrigin(conversation)?.generated);
  return { msg, generated, replyTo: chats.getReplyTo(conversation) ?? null };
}

/** @param {string} text */
function parse(text) {
  try {
    return JSON.parse(text) ?? {};
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return {};
  }
}
