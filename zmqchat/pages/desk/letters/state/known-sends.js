/**
 * The agent's Sends that this tab knows of. A new Send names them, and the node refuses it if she
 * has sent any other answer since. They outlast their letters, whose messages may be slow to load.
 */

const MAX_NAMED = 100; // the node's limit

export class KnownSends {
  /** @type {Map<string, {conversation: string | null, version: string, isLocal: boolean}>} by letter */
  #sends = new Map();

  /** @param {import("./entry.js").Entry[]} entries */
  follow(entries) {
    for (const { id, version: current, content, change, record } of entries) {
      const version = change?.queued?.version ?? current;
      const isSent = change ? change.act === "send" || change.queued : record?.state === "held";
      if (!isSent || this.#sends.get(id)?.version === version) continue;
      const isLocal = change !== null;
      this.#sends.set(id, { conversation: content.conversation, version, isLocal });
    }
  }

  /**
   * @param {string | null} conversation
   * @param {Record<string, string>} [earlier] an earlier result; adds only this browser's Sends to it
   * @returns {Record<string, string>} versions by letter
   */
  name(conversation, earlier) {
    const named = { ...earlier };
    for (const [id, send] of this.#sends) {
      if (send.conversation !== conversation) continue;
      if (send.isLocal || !earlier) named[id] = send.version;
    }
    return Object.fromEntries(Object.entries(named).slice(-MAX_NAMED));
  }
}
