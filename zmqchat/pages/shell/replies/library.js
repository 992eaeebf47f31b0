/**
 * The replies and sections on the server, and the user's drafts of them.
 *
 * Typing changes only a draft, which this browser stores. Colleagues and customers see nothing of
 * it until it is saved.
 *
 * @typedef {import("../../net/api.js").Reply} Reply
 * @typedef {Pick<Reply, "titles" | "texts" | "questions" | "section" | "sites">} Fields
 * @typedef {{key: string, titles: Record<string, string>}} Section
 *
 * @typedef {object} Draft
 * @property {string} id the key of its reply; any other id stands for a new reply
 * @property {number} version the version of the reply on which it is based
 * @property {Fields} fields
 */

import { Drafts, REPLY_PREFIX } from "../../compose/drafts.js";
import { hasLeadAccess } from "../../net/account.js";
import { OutcomeUnknown } from "../../net/changes.js";
import { Resource } from "../../net/resource.js";
import { newClientId } from "../../client/client-id.js";
import { nullIfNotFound, Refused } from "../../client/rest.js";
import { truncate } from "../../ui/dom.js";
import { currentLanguage } from "../../ui/i18n.js";

const MAX_NAME_CHARS = 64;
export const TIMEOUT_MS = 20_000; // the replies can have megabytes
const REPLY_KEY = /^[0-9a-f]{32}$/;

/** @param {import("../../net/api.js").Api} api */
export async function fetchReplies(api) {
  return /** @type {Reply[]} */ ((await api.get("/api/replies", { timeoutMs: TIMEOUT_MS })).data);
}

export class Library {
  onChanged = () => {};
  /** @type {Resource<{replies: Reply[], sections: Section[]}>} */
  content = new Resource(
    () => this.#fetch(),
    () => this.#onLoaded(),
  );
  #drafts;

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {import("../../client/protocol.js").Account | null} account null in open mode
   * @param {{languages?: string[], sites?: [id: string, name: string][]}} shop the main language
   *   comes first; only admins can read these settings
   */
  constructor(api, account, { languages = [], sites = [] } = {}) {
    this.api = api;
    this.#drafts = new Drafts(account?.user ?? "", REPLY_PREFIX);
    this.mayUpload = account !== null;
    this.mayPublish = account !== null && hasLeadAccess(account);
    this.shopLanguages = languages;
    this.sites = sites;
  }

  get replies() {
    return this.content.data?.replies ?? [];
  }

  get sections() {
    return this.content.data?.sections ?? [];
  }

  async #fetch() {
    const [replies, sections] = await Promise.all([fetchReplies(this.api), nullIfNotFound(this.api.get("/api/replies/sections"))]);
    return { replies, sections: sections?.data ?? [] };
  }

  #onLoaded() {
    for (const id of this.draftIds) {
      if (!this.isChanged(this.openDraft(id))) this.discardDraft(id); // saved, but the response was lost
    }
    this.onChanged();
  }

  /** @param {{replies?: Reply[], sections?: Section[]}} content */
  #update({ replies = this.replies, sections = this.sections }) {
    this.content.set("", { replies, sections });
  }

  /** The languages of the shop, then those of its replies, by frequency. */
  get languages() {
    /** @type {Record<string, number>} */
    const counts = {};
    for (const tag of this.replies.flatMap(({ texts }) => Object.keys(texts))) counts[tag] = (counts[tag] ?? 0) + 1;
    const used = Object.keys(counts).sort((left, right) => counts[right] - counts[left]);
    const tags = [...new Set([...this.shopLanguages, ...used])];
    return tags.length > 0 ? tags : [currentLanguage()];
  }

  /** @param {string} id */
  find(id) {
    return this.replies.find(({ key }) => key === id);
  }

  get draftIds() {
    return this.#drafts.conversations;
  }

  /** @param {(id: string) => void} listener called when another tab has changed a draft */
  watchDrafts(listener) {
    this.#drafts.watch(listener);
  }

  /**
   * @param {string} id
   * @param {Partial<Fields>} [initial] the content of a new reply
   * @returns {Draft}
   */
  openDraft(id, initial) {
    const [stored, reply] = [this.#drafts.get(id, () => false), this.find(id)];
    return stored ? JSON.parse(stored) : { id, version: reply?.version ?? 0, fields: { ...toFields(reply), ...initial } };
  }

  /** @param {Draft} draft */
  isChanged({ id, fields }) {
    return JSON.stringify(fields) !== JSON.stringify(toFields(this.find(id)));
  }

  /** @param {Draft} draft */
  storeDraft(draft) {
    this.#drafts.save(draft.id, this.isChanged(draft) ? JSON.stringify(draft) : "");
  }

  /** @param {string} id */
  discardDraft(id) {
    this.#drafts.forget(id);
  }

  /**
   * Save a draft. Text that is typed during the request remains a draft.
   * @param {Draft} draft
   * @param {boolean} isPublic
   */
  async save(draft, isPublic) {
    const [old, sent] = [this.find(draft.id), JSON.stringify(draft.fields)];
    const name = chooseName(draft.fields, old);
    const before = { id: draft.id, version: draft.version };
    // A new reply gets its key first, so that its draft finds it after a lost response.
    const hasKey = old !== undefined || (draft.version === 0 && REPLY_KEY.test(draft.id));
    if (!hasKey) this.#moveDraft(draft, { id: newClientId(), version: 0 });
    const target = { forKey: draft.id, insteadOf: old?.name, ifVersion: draft.version };
    // A repeat must not include text that is typed in the meantime.
    const saved = await this.#send({ ...JSON.parse(sent), ...target, name, public: isPublic }).catch((error) => {
      if (!hasKey && error instanceof Refused) this.#moveDraft(draft, before);
      // The reply was saved and then deleted, so saving it again needs a new key.
      else if (error.code === "client_id_reused") this.#moveDraft(draft, { id: newClientId(), version: 0 });
      throw error;
    });
    // The draft may have been opened again since, here or in another tab.
    if (this.draftIds.includes(draft.id)) draft.fields = this.openDraft(draft.id).fields;
    if (JSON.stringify(draft.fields) === sent) draft.fields = toFields(saved);
    draft.version = saved.version;
    const replies = this.replies.map((one) => (one.key === saved.key ? saved : one));
    this.#update({ replies: replies.includes(saved) ? replies : [...replies, saved] });
    this.#moveDraft(draft, { id: saved.key, version: saved.version });
  }

  /**
   * @param {Draft} draft
   * @param {{id: string, version: number}} target
   */
  #moveDraft(draft, target) {
    if (target.id !== draft.id) this.discardDraft(draft.id);
    this.storeDraft(Object.assign(draft, target));
  }

  /** @param {Reply} reply */
  async delete({ name, key, version }) {
    await this.#send({ name, texts: {}, forKey: key, ifVersion: version });
    this.discardDraft(key);
    this.#update({ replies: this.replies.filter((reply) => reply.key !== key) });
  }

  /** @param {ApiSchemas["ReplyChange"]} body a node that ignores `forKey` refuses a repeat by its name or version */
  async #send(body) {
    const { data } = await this.api.changes.send("/api/replies", { body, repeat: "safe", timeoutMs: TIMEOUT_MS });
    return /** @type {Reply} */ (data);
  }

  /** @param {Partial<Section> & {position?: number, delete?: boolean}} body */
  async changeSection(body) {
    try {
      const { data } = await this.api.changes.send("/api/replies/sections", { body, repeat: "never" });
      this.#update({ sections: data });
    } catch (error) {
      if (!(error instanceof OutcomeUnknown) || body.key) throw error;
      await this.content.refresh();
      const isAdded = this.sections.some(({ titles }) => JSON.stringify(titles) === JSON.stringify(body.titles));
      if (!isAdded) throw error;
    }
    if (body.delete) await this.content.refresh();
  }
}

/** @param {{titles: Record<string, string>, name?: string}} item a reply, a draft's fields or a section */
export function titleOf({ titles, name }, language = currentLanguage()) {
  return titles[language] ?? Object.values(titles)[0] ?? name ?? "";
}

/**
 * Whether a translation was last changed before the text in the main language.
 * @param {Reply | undefined} reply
 * @param {string} language
 * @param {string} mainLanguage
 */
export function isOlder(reply, language, mainLanguage) {
  return reply !== undefined && reply.updated[language] < reply.updated[mainLanguage];
}

/**
 * @param {Reply} [reply]
 * @returns {Fields}
 */
function toFields(reply) {
  if (reply === undefined) return { titles: {}, texts: {}, questions: [], section: "", sites: [] };
  const { name, texts, questions, section, sites } = reply;
  const titles = Object.keys(reply.titles).length > 0 ? { ...reply.titles } : { [Object.keys(texts)[0]]: name };
  return { titles, texts: { ...texts }, questions, section, sites };
}

/**
 * The name follows the title, unless an import or a program has chosen a different one.
 * @param {Fields} fields
 * @param {Reply} [old]
 */
function chooseName({ titles }, old) {
  const toName = (title = "") => {
    const line = title.normalize().replace(/[\s\p{Cc}]+/gu, " ").replace(/\p{Bidi_Control}/gu, "");
    return truncate(line.trim(), MAX_NAME_CHARS).trim();
  };
  const [source] = Object.entries(toFields(old).titles).find(([, title]) => toName(title) === toName(old?.name)) ?? [];
  if (old && (source === undefined || titles[source] === old.name)) return old.name;
  return toName(titles[source ?? ""] ?? Object.values(titles)[0]);
}
