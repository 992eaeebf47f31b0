/**
 * The other conversations of the open customer: e-mail threads, linked conversations, and offers.
 *
 * @typedef {object} Related
 * @property {string} conversation
 * @property {string} displayName
 * @property {string} channel "" for the chat
 * @property {string} address "" if there is none
 * @property {boolean} verified
 * @property {boolean} proven both conversations have verified this address, or `sameUser`
 * @property {boolean} [sameUser] an import has given both to one site user
 * @property {number} lastSeq when it was loaded
 * @property {string} updateTime
 * @property {string} [subject] "" unless it is one e-mail thread
 *
 * @typedef {object} OtherThread
 * @property {string} conversation
 * @property {string} subject
 * @property {string} updateTime
 * @property {import("../../client/protocol.js").Case} case
 *
 * @typedef {{linked: Related[], offers: Related[], unprovenAddress: string, subject?: string,
 *   contact?: string, threads?: OtherThread[], hasMoreThreads?: boolean}} Overview
 */

import { KEY } from "../../client/protocol.js";
import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { getCustomerChannel } from "../conversation/channels.js";
import { conversationClosed, conversationOpened, gapReplayed, listsResynced } from "../state/signals.js";

const RELOAD_DELAY_MS = 1000; // a burst of mail causes one request per second
const PAGE_SIZE = 50;

/**
 * @param {import("../../net/api.js").Api | null} api
 * @param {string} user
 * @returns {Promise<Overview | null>} null if the nodes have no such feature
 */
export async function loadPerson(api, user) {
  if (api === null) return null;
  const included = await api.takeIncluded(`/api/customers/${encodeURIComponent(user)}`, "person");
  if (included) return included;
  const response = await nullIfNotFound(api.get("/api/conversations/{user}/person", { params: { user } }));
  return /** @type {Overview | null} */ (response?.data ?? null);
}

export class Person {
  /** @type {Resource<Overview | null>} */
  resource = new Resource(
    (name) => loadPerson(this.#api, name),
    () => this.#notify(),
  );
  #api;
  #sources;
  #notified = ""; // most reloads change nothing, and need no render
  /** @type {(() => void)[]} */
  #listeners = [];
  #isReloadDue = false;
  /** @type {{heads: import("../../client/protocol.js").Head[], hasMore: boolean}} further threads */
  #paged = { heads: [], hasMore: true };

  /**
   * @param {import("../../net/api.js").Api | null} api null without accounts
   * @param {object} sources
   * @param {import("../state/roster.js").Roster} sources.roster
   * @param {import("../conversation/customer-details.js").CustomerDetails} sources.details
   */
  constructor(api, sources) {
    this.#api = api;
    this.#sources = sources;
    conversationOpened.subscribe((name) => this.open(name));
    conversationClosed.subscribe(() => this.open(null));
    gapReplayed.subscribe((gap) => this.#onReplayed(gap));
    listsResynced.subscribe(() => {
      if (this.#paged.heads.length === 0) return;
      this.#paged = { heads: [], hasMore: true };
      for (const listener of this.#listeners) listener();
    });
  }

  /** The open conversation. */
  get name() {
    return this.resource.key;
  }

  get #current() {
    return this.resource.data ?? null;
  }

  /** Stays false if the nodes have no such feature. */
  get isLoaded() {
    return this.#current !== null;
  }

  get linked() {
    return this.#current?.linked ?? [];
  }

  get subject() {
    return this.#current?.subject ?? "";
  }

  /** @returns {OtherThread[]} */
  get threads() {
    const paged = this.#paged.heads.map((head) => ({ subject: "", ...head, updateTime: head.updatedAt }));
    const byName = new Map([...paged, ...(this.#current?.threads ?? [])].map((one) => [one.conversation, one]));
    return [...byName.values()].filter(({ conversation }) => conversation !== this.name);
  }

  get hasMoreThreads() {
    return Boolean(this.#current?.hasMoreThreads && this.#current.contact) && this.#paged.hasMore;
  }

  async loadMoreThreads() {
    const paged = this.#paged;
    const query = { contact: this.#current?.contact, before: paged.heads.at(-1)?.cursor, limit: PAGE_SIZE };
    const page = await this.#api?.request({ path: "/api/conversations", query });
    if (paged !== this.#paged) return;
    this.#paged = { heads: [...paged.heads, ...page.data], hasMore: page.hasMore };
    for (const listener of this.#listeners) listener();
  }

  get offers() {
    return this.#current?.offers ?? [];
  }

  /** The address of a linked e-mail conversation that this chat's visitor has not verified, or "". */
  get unprovenAddress() {
    return this.#current?.unprovenAddress ?? "";
  }

  /** @param {() => void} listener */
  onChange(listener) {
    this.#listeners.push(listener);
  }

  /** @param {string | null} name */
  open(name) {
    this.#paged = { heads: [], hasMore: true };
    this.resource.open(name);
    this.#notify();
  }

  reload() {
    return this.resource.refresh();
  }

  /** @param {{key: number, data?: any}} event any event from the node */
  onEvent({ key, data }) {
    if (this.name === null) return;
    const name = data?.conversation;
    if (key === KEY.CUSTOMER && this.#includes(name)) this.reload();
    else if (key === KEY.HIDDEN || key === KEY.ERASED) this.#forget(name);
    // A mail can add a link, and a handover can make a linked conversation visible.
    else if (key === KEY.MESSAGE && this.#mayChangeLinks(name, data.seq)) this.#reloadSoon();
    else if (key === KEY.CASE && data.entry?.kind === "give" && this.#mayBeRevealed(name)) this.#reloadSoon();
    else if (key === KEY.LISTS && (data.missed || this.#addsConversation(data))) this.#reloadSoon();
  }

  /** @param {import("../state/replay.js").Gap} gap */
  #onReplayed({ missed, withMessages, withEntries, added }) {
    if (this.name === null) return;
    const hasMail = withMessages.some((name) => this.#mayChangeLinks(name, 0));
    const hasHandover = withEntries.some((name) => this.#lists(name) || added.includes(name));
    // Only rows of the roster get HIDDEN.
    const listed = [...this.linked, ...this.offers, ...this.threads];
    const mayBeHidden = listed.some(({ conversation }) => !this.#sources.roster.has(conversation));
    if (missed || hasMail || hasHandover || mayBeHidden) this.#reloadSoon();
  }

  /** @param {string} name a conversation that was handed over */
  #mayBeRevealed(name) {
    return this.#lists(name) || this.#sources.roster.summary(name).newest === null;
  }

  /** @param {{row?: import("../../client/protocol.js").Head, replied?: string}} event */
  #addsConversation({ row, replied }) {
    if (replied) return this.#lists(replied);
    return row !== undefined && !this.#lists(row.conversation) && this.#hasAddress(row.contact);
  }

  /** @param {string} [contact] */
  #hasAddress(contact) {
    if (!contact) return false;
    if (contact === this.#sources.roster.summary(this.name ?? "").contact) return true;
    const known = [...this.#sources.details.addresses, ...this.linked, ...this.offers];
    return known.some(({ address }) => address.toLowerCase() === contact);
  }

  /** @param {string} name */
  #lists(name) {
    return this.#includes(name) || this.threads.some(({ conversation }) => conversation === name);
  }

  /**
   * @param {string} name a conversation with a new message
   * @param {number} seq
   */
  #mayChangeLinks(name, seq) {
    if (getCustomerChannel(name) !== "email") return seq === 1 && name === this.name;
    const { roster } = this.#sources;
    return this.#lists(name) || this.#hasAddress(roster.summary(name).contact);
  }

  /** @param {string} name */
  #includes(name) {
    return name === this.name || [...this.linked, ...this.offers].some((one) => one.conversation === name);
  }

  /** @param {string | null} name null if the node does not say which */
  #forget(name) {
    if (name !== null && this.isLoaded && !this.#lists(name)) return;
    const remains = (/** @type {{conversation: string}} */ one) => name !== null && one.conversation !== name;
    const [linked, offers] = [this.linked.filter(remains), this.offers.filter(remains)];
    if (!this.#paged.heads.every(remains)) this.#paged = { heads: [], hasMore: true };
    if (this.#current) this.resource.set(this.name ?? "", { ...this.#current, linked, offers, threads: this.#current.threads?.filter(remains) });
    this.#reloadSoon();
  }

  #reloadSoon() {
    if (this.#isReloadDue) return;
    this.#isReloadDue = true;
    setTimeout(() => {
      this.#isReloadDue = false;
      this.reload();
    }, RELOAD_DELAY_MS);
  }

  #notify() {
    const content = JSON.stringify([this.resource.state, this.#current]);
    if (content === this.#notified) return;
    this.#notified = content;
    for (const listener of this.#listeners) listener();
  }
}
