/**
 * Tracks the newest unread message from an agent (the "answer"), and prepares it for the preview
 * card above the widget's launcher.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 *
 * @typedef {object} Answer
 * @property {string} id
 * @property {string} author
 * @property {string} text
 * @property {string} announcement for screen readers
 * @property {string} label
 * @property {string} dismissLabel
 * @property {ImageBitmap | string} picture a bitmap, the URL of a picture on another origin, or ""
 *   if there is no picture
 * @property {boolean} isLogo
 */

import { markDirection } from "../ui/direction.js";
import { t } from "../ui/i18n.js";
import { loadProfile } from "./agent-profiles.js";
import { site } from "./site-settings.js";
import { plainText } from "../chat/formatting/parse.js";
import { markAutomatic } from "../chat/quote.js";

const MAX_CHARS = 200; // more than the card can show

export class AnswerPreview {
  #show;
  /** @type {Message | null} */
  #message = null;
  #readSeq = 0;

  /** @param {(answer: Answer | null) => void} show */
  constructor(show) {
    this.#show = show;
  }

  /** @param {Message} message a new or edited message from an agent; may arrive out of order */
  async add(message) {
    if (message.seq <= this.#readSeq || !isNewer(message, this.#message)) return;
    this.#message = message;
    const answer = message.withdrawn ? null : await toAnswer(message);
    if (this.#message === message) this.#show(answer);
  }

  /** @param {number} seq */
  markRead(seq) {
    this.#readSeq = Math.max(this.#readSeq, seq);
    if (this.#message === null || this.#message.seq > seq) return;
    this.#message = null;
    this.#show(null);
  }

  /** Forget all seqs, because the database has lost messages. */
  reset() {
    this.markRead(Infinity);
    this.#readSeq = 0;
  }
}

/**
 * @param {Message} message
 * @param {Message | null} other
 */
function isNewer({ id, seq, version = 0 }, other) {
  return other === null || (id === other.id ? version > (other.version ?? 0) : seq >= other.seq);
}

/**
 * @param {Message} message
 * @returns {Promise<Answer>}
 */
async function toAnswer(message) {
  const { conversation, seq, agent } = message;
  const profile = await loadProfile(agent);
  const author = markAutomatic(profile?.firstName || site.name || t("service.author"), message);
  const text = [...plainText(message).replace(/\s+/g, " ")].slice(0, MAX_CHARS).join("");
  return {
    id: `${conversation}/${seq}`,
    author: markDirection(author),
    text: markDirection(text),
    announcement: t("service.answer", { author, text }),
    label: t("service.card"),
    dismissLabel: t("service.dismiss"),
    picture: await loadPicture(profile?.picture ?? site.logo ?? ""),
    isLogo: !profile?.picture,
  };
}

/**
 * Decode an uploaded picture here, because the host page's Content-Security-Policy may block its
 * URL.
 * @param {string} url
 */
async function loadPicture(url) {
  if (!url.startsWith("/")) return url;
  try {
    return await createImageBitmap(await (await fetch(url)).blob());
  } catch {
    return ""; // the card shows the chat icon instead
  }
}
