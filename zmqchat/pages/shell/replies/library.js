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
import { nullIfNotFound } from "../../client/rest.js";
import { truncate } from "../../ui/dom.js";
import { currentLanguage } from "../../ui/i18n.js";

const MAX_NAME_CHARS = 64;
const TIMEOUT_MS = 20_000;
const SECTIONS_PATH = "/api/replies/sections";

export class Library {
  /** @type {Reply[]} */
  replies = [];
  /** @type {Section[]} */
  sections = [];
  #api;
  #drafts;

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {import("../../client/protocol.js").Account | null} account null in open mode
   * @param {{languages?: string[], sites?: [id: string, name: string][]}} shop the main language
   *   comes first; only admins can read these settings
   */
  constructor(api, account, { languages = [], sites = [] } = {}) {
    this.#api = api;
    this.#drafts = new Drafts(account?.user ?? "", REPLY_PREFIX);
    this.mayUpload = account !== null;
    this.mayPublish = account !== null && hasLeadAccess(account);
    this.shopLanguages = languages;
    this.sites = sites;
  }

  /**
   * @param {string} path
   * @param {object} [body]
   * @param {Partial<import("../../client/rest.js").RestRequest>} [options]
   */
  async request(path, body, options) {
    return (await this.#api.request({ path, body, timeoutMs: TIMEOUT_MS, ...options })).data;
  }

  async load() {
    const [replies, sections] = await Promise.all([this.#api.replies(), nullIfNotFound(this.request(SECTIONS_PATH))]);
    this.replies = replies;
    this.sections = sections ?? [];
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
    const change = { ...draft.fields, name, public: isPublic, insteadOf: old?.name, ifVersion: draft.version };
    const saved = await this.#api.saveReply(change);
    this.replies = old ? this.replies.map((one) => (one.key === old.key ? saved : one)) : [...this.replies, saved];
    this.discardDraft(draft.id);
    if (JSON.stringify(draft.fields) === sent) draft.fields = toFields(saved);
    this.storeDraft(Object.assign(draft, { id: saved.key, version: saved.version }));
  }

  /** @param {Reply} reply */
  async delete({ name, key, version }) {
    await this.#api.saveReply({ name, texts: {}, ifVersion: version });
    this.replies = this.replies.filter((reply) => reply.key !== key);
    this.discardDraft(key);
  }

  /** @param {Partial<Section> & {position?: number, delete?: boolean}} change */
  async changeSection(change) {
    this.sections = await this.request(SECTIONS_PATH, change);
    if (change.delete) await this.load();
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
