/**
 * The conversations that the open one's case entries point to, such as its duplicates.
 *
 * @typedef {import("../../chat/timeline.js").ExtraRow} ExtraRow
 * @typedef {{entry: number, reason: string, conversation: string, displayName: string,
 *   subject: string, forwardedSeq?: number, messages: {seq: number}[]}} Reference
 */

import { api, names } from "../../chat/session.js";
import { KEY } from "../../client/protocol.js";
import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { button } from "../../shell/forms/parts.js";
import { make, replaceElement } from "../../ui/dom.js";
import { entries, navigation } from "../components.js";
import { listMailActions } from "../mail/other-customer.js";

const SEPARATE_REPLY_REASONS = ["separate_reply", "replies_to"];
const REASONS = [
  ...SEPARATE_REPLY_REASONS,
  "duplicate",
  "has_duplicate",
  "continued",
  "continues",
  "redirected",
  "redirected_from",
  "forwarded",
  "forwarded_from",
  "forward_answered",
  "forward_failed",
];

export class References {
  #conversation;
  #resource;
  #lastEntry = 0; // when they were requested

  /**
   * @param {string} conversation
   * @param {() => void} onLoaded
   */
  constructor(conversation, onLoaded) {
    this.#conversation = conversation;
    this.#resource = new Resource(loadReferences, () => {
      for (const one of this.all)
        if (!names.has(one.conversation)) names.update({ [one.conversation]: one.displayName });
      onLoaded();
    });
  }

  /** Only those that the agent may see. */
  get all() {
    return this.#resource.data ?? [];
  }

  /** Reload after each new entry, which may add or undo a reference. */
  follow() {
    const last = entries.all.at(-1)?.id ?? 0;
    if (
      last === this.#lastEntry ||
      !entries.all.some(({ reason = "" }) => REASONS.includes(reason))
    )
      return;
    this.#lastEntry = last;
    this.#resource.open(this.#conversation);
  }

  /** @param {{key: number, data?: any}} event */
  onEvent({ key, data }) {
    // A replay hides only the rows of the roster.
    if (key === KEY.RESUME && "missed" in data && this.all.length > 0) this.#resource.refresh();
    if (key !== KEY.HIDDEN && key !== KEY.ERASED) return;
    const name = data.conversation;
    const isUnrelated = name && this.#resource.data?.every((one) => one.conversation !== name);
    if (!isUnrelated) this.#resource.refresh();
  }

  close() {
    this.#resource.close();
  }

  /**
   * Add the links. A separate reply is shown only to agents who can open the other conversation.
   * @param {ExtraRow[]} rows
   */
  extend(rows) {
    const hidden = entries.all
      .filter(({ reason = "" }) => SEPARATE_REPLY_REASONS.includes(reason))
      .filter(({ id }) => !this.all.some(({ entry }) => entry === id))
      .map(({ id }) => `entry ${id}`);
    return rows.filter(({ key }) => !hidden.includes(key)).map((row) => this.#addLinks(row));
  }

  /**
   * @param {ExtraRow} row
   * @returns {ExtraRow}
   */
  #addLinks(row) {
    if (this.#lastEntry === 0) return row;
    const targets = this.all.filter(({ entry }) => row.key === `entry ${entry}`);
    const decorate = (/** @type {HTMLElement} */ item) => {
      const links = make("span", "references", ...targets.map(makeLink));
      const hasFailed = targets.at(0)?.reason === "forward_failed";
      if (links.classList.toggle("has-failed", hasFailed))
        links.append(this.#makeRetry(targets[0]));
      replaceElement(item.querySelector(".references") ?? item.appendChild(links), links);
    };
    return { ...row, decorate };
  }

  /** @param {Reference} failed a forward */
  #makeRetry({ conversation }) {
    const seq = this.all.find((one) => one.conversation === conversation)?.forwardedSeq ?? 0;
    const action = listMailActions(seq).find(({ name }) => name === "forward");
    return action ? button(action.label, action.run, "quiet") : "";
  }
}

/** @param {string} user */
async function loadReferences(user) {
  const request = api.get("/api/conversations/{user}/references", { params: { user } });
  return /** @type {Reference[]} */ ((await nullIfNotFound(request))?.data ?? []);
}

/** @param {Reference} reference */
function makeLink({ conversation, reason, subject, displayName }) {
  const isOtherPerson =
    /^(redirected|forward)/.test(reason) || SEPARATE_REPLY_REASONS.includes(reason);
  const text = (!isOtherPerson && subject) || displayName;
  const link = make("button", "quiet", make("bdi", "", text));
  link.value = conversation;
  link.onclick = () => navigation.openForReply(conversation);
  return link;
}
