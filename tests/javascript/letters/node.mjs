/** The node's side of letters, as docs/reference/outgoing-mail.md describes it. */

import { Refused } from "../../../zmqchat/pages/client/rest.js";

const HOLD_MS = 10_000;

export class Node {
  rows = new Map();
  mails = [];
  changeCount = 0;
  /** Returns the error code for a change, or nothing. */
  refuse = (_act) => "";
  #world;

  constructor(world) {
    this.#world = world;
  }

  get letters() {
    return [...this.rows.values()].filter(({ content }) => content);
  }

  get(route) {
    if (route === "/api/drafts") return { letters: this.letters, colleagues: [] };
    throw new Refused("no record", "not_found");
  }

  post(path, body) {
    this.changeCount += 1;
    const [, , , id, act = "save"] = path.split("/");
    const row = this.rows.get(id);
    const { version, content = null } = body;
    if (act === "undo") {
      const isEarly = content && (!row || (row.state === "draft" && descends(body, row.version)));
      if (!isEarly && (row.state !== "held" || row.version !== version)) return row;
      return this.#put({
        ...(isEarly ? { id, content } : row),
        state: "draft",
        version: `${this.#world.newId()}.1`,
        dueAt: null,
      });
    }
    if (row && !(row.state === "draft" && descends(body, row.version))) return row;
    this.#check(act);
    if (body.seen?.own) this.#checkOwnAnswers(content.conversation, body.seen);
    if (act === "send") return this.#hold({ id, version, content });
    return this.#put({ id, version, content, state: content ? "draft" : "discarded" });
  }

  #check(act) {
    const code = this.refuse(act);
    if (code) throw new Refused(code, code);
  }

  /** A mail's seq is its place among all mails. */
  #checkOwnAnswers(conversation, { seq, own }) {
    for (const row of this.rows.values()) {
      const isNew = row.state === "held" || (row.state === "sent" && row.seq > seq);
      if (isNew && row.conversation === conversation && own[row.id] !== row.version)
        throw new Refused("unseen", "unseen", null, { reason: "own_answer" });
    }
  }

  #put(row) {
    this.rows.set(row.id, row);
    return row;
  }

  #hold(fields) {
    const dueAt = new Date(this.#world.now + HOLD_MS).toISOString();
    const { conversation } = fields.content;
    const row = this.#put({ ...fields, conversation, state: "held", dueAt });
    this.#world.after(HOLD_MS, () => {
      if (this.rows.get(row.id) !== row) return;
      this.mails.push(row.content);
      this.#put({ ...row, state: "sent", content: null, seq: this.mails.length });
    });
    return row;
  }
}

function descends({ version, replaces }, stored) {
  const [writer, count] = stored.split(".");
  const lead = (one) => (one.startsWith(`${writer}.`) ? one.split(".")[1] - count : -1);
  return lead(version) > 0 || replaces.some((one) => lead(one) >= 0);
}
