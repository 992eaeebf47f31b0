/**
 * An account at a messenger. Everything that differs between messengers comes from the node, as a
 * `Kind`, and from the texts whose keys start with the kind's name.
 *
 * @typedef {object} SetupField
 * @property {string} name
 * @property {"text" | "prose" | "url" | "number" | "switch"} type
 * @property {string | null} default null if the field is required
 * @property {boolean} isSecret
 * @property {number} randomChars not 0 if the node generates the value
 * @property {boolean} isAdvanced
 *
 * @typedef {object} Kind
 * @property {string} name
 * @property {string} title
 * @property {string} icon
 * @property {SetupField[]} fields
 * @property {boolean} hasHook
 * @property {number} keepsMessagesS
 * @property {boolean} sendsAutomatic
 * @property {boolean} isUntried
 *
 * @typedef {object} Status
 * @property {string} id
 * @property {string} kind
 * @property {string} name
 * @property {boolean} enabled
 * @property {Record<string, string>} values the options
 * @property {string[]} secrets the names of those that are set
 * @property {string[]} locked
 * @property {string} hookUrl
 * @property {import("../health.js").ServiceHealth["state"]} state
 * @property {string} problem
 * @property {string} detail
 * @property {number | null} failingSince
 * @property {number | null} fixBy
 * @property {number | null} lastMessageAt
 * @property {number} queued
 *
 * @typedef {{accounts: Status[], publicUrl: string, isPublic: boolean}} Overview
 * @typedef {{ok: boolean, problem: string, detail: string, name: string, link: string}} TestResult
 */

import { nullIfNotFound } from "../../client/rest.js";
import { enqueue, request, TEST_TIMEOUT_MS } from "../../shell/forms/api.js";
import { translateIfKnown } from "../../ui/i18n.js";
import { Card, getCards } from "../cards.js";
import { whenLoaded } from "../../shell/forms/loading.js";
import { OutcomeUnknown } from "../../net/changes.js";

export const MESSENGERS_API = "/api/messengers";

/**
 * @returns {Promise<Kind[]>}
 */
export async function loadKinds() {
  return (await whenLoaded(() => nullIfNotFound(request("/api/messenger-kinds")))) ?? [];
}

/** @param {{id: string} | {kind: string}} query an account, or the kind of a new one */
export function messengerPath(query) {
  return "/settings/messenger?" + new URLSearchParams(query);
}

export class Account {
  /** @type {Record<string, string>} the secrets that were generated on this page */
  generated = {};
  /** Called when its health may have changed. */
  onChanged = () => {};
  #status;
  #publicUrl;
  #isPublic = true;

  /**
   * @param {Kind} kind
   * @param {string} publicUrl
   * @param {Status} [status] by default, a new account
   */
  constructor(kind, publicUrl, status) {
    this.kind = kind;
    this.#publicUrl = publicUrl;
    this.#status = status;
    /** Its watchers are also called when the status changes. */
    this.card = getCards("messenger").find(({ item }) => item === status?.id) ?? new Card({ section: "messenger" });
  }

  get isNew() {
    return !this.#status;
  }

  get isEnabled() {
    return this.#status?.enabled ?? false;
  }

  get hasReceived() {
    return Boolean(this.#status?.lastMessageAt);
  }

  get needsPublicUrl() {
    return this.kind.hasHook && !this.#isPublic && !this.hasReceived;
  }

  /** @returns {string} */
  get name() {
    return this.card.values["name"] || this.kind.title;
  }

  get options() {
    return this.#status?.values ?? {};
  }

  /** @returns {Record<string, string>} the placeholders of the instructions, other than secrets */
  get facts() {
    return { id: this.card.item, hook_url: this.#status?.hookUrl ?? "", public_url: this.#publicUrl };
  }

  get generatedFields() {
    return this.kind.fields.filter(({ randomChars }) => randomChars).map(({ name }) => name);
  }

  /** @param {string} name */
  hasSecret(name) {
    return this.#status?.secrets.includes(name) ?? false;
  }

  /** @param {string} name */
  isLocked(name) {
    return this.#status?.locked.includes(name) ?? false;
  }

  /** @param {string} key without the kind */
  text(key) {
    return translateIfKnown(`${this.kind.name}.${key}`);
  }

  /** @param {Overview} overview */
  update({ accounts, publicUrl, isPublic }) {
    this.#isPublic = isPublic;
    this.#publicUrl = publicUrl;
    this.#status = accounts.find(({ id }) => id === this.card.item) ?? this.#status;
    this.card.update();
  }

  async reload() {
    this.update(await request(MESSENGERS_API));
  }

  /** @param {object} changes */
  async save(changes) {
    const { account, generated } = await enqueue(() => {
      return this.isNew ? this.#create(changes) : request(this.#url, changes);
    });
    this.#status = account;
    Object.assign(this.generated, generated);
    this.card.update({ item: account.id });
  }

  /**
   * The node chooses the id. If its response is lost, the list shows whether the account was added.
   * @param {object} changes
   */
  async #create(changes) {
    /** @type {() => Promise<Status[]>} */
    const list = async () => (await request(MESSENGERS_API)).accounts;
    const oldIds = (await list()).map(({ id }) => id);
    try {
      return await request(MESSENGERS_API, { ...changes, kind: this.kind.name });
    } catch (error) {
      if (!(error instanceof OutcomeUnknown)) throw error;
      const accounts = await whenLoaded(list);
      const account = accounts.find(({ id, kind }) => kind === this.kind.name && !oldIds.includes(id));
      if (!account) throw error;
      return { account, generated: {} };
    }
  }

  /** @returns {Promise<TestResult>} */
  test() {
    return request(`${this.#url}/test`, {}, TEST_TIMEOUT_MS);
  }

  get #url() {
    return `${MESSENGERS_API}/${this.card.item}`;
  }
}
