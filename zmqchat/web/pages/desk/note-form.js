/**
 * The form for internal notes. It has a separate field, so that a note is never sent to a customer
 * by mistake.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").CaseChange} CaseChange
 * @typedef {import("../net/protocol.js").Colleague} Colleague
 *
 * @typedef {{name: string, candidates: string[]}} Unresolved A mention that matches no colleague,
 *   or more than one.
 */

import { Drafts, NOTE_PREFIX } from "../compose/drafts.js";
import { newClientId } from "../compose/client-id.js";
import { describeError } from "../net/failures.js";
import { byId, setText } from "../ui/dom.js";
import { isSendKey } from "../ui/enter-key.js";
import { watchComposition } from "../ui/ime.js";
import { fold } from "../ui/search-text.js";
import { showToast, showError } from "../ui/toasts.js";
import { t } from "../i18n.js";
import { NoteMode } from "./note-mode.js";

const LETTER = /[^\P{L}\p{Script=Han}]|\p{N}/u; // Chinese has no spaces between words
const EMAIL_CHAR = /[^\P{L}\p{Script=Han}]|[\p{N}_.+-]/u; // before the @ of an e-mail address

export class NoteForm {
  mode = new NoteMode();
  #api;
  #colleagues;
  #onChanged;
  #field = byId("note-text", HTMLTextAreaElement);
  #name = "";
  #drafts;
  /** @type {Set<string>} client ids of unacknowledged notes */
  #pending = new Set();

  /**
   * @param {string} user the signed-in agent's account
   * @param {Api} api
   * @param {() => Colleague[]} colleagues
   * @param {(change: CaseChange) => void} onChanged
   */
  constructor(user, api, colleagues, onChanged) {
    this.#drafts = new Drafts(user, NOTE_PREFIX);
    this.#drafts.watch((conversation, before, current) => {
      if (conversation === this.#name && this.#field.value === before) this.#field.value = current;
    });
    this.#api = api;
    this.#colleagues = colleagues;
    this.#onChanged = onChanged;
    byId("note", HTMLFormElement).addEventListener("submit", (event) => {
      event.preventDefault();
      this.#submit();
    });
    this.#field.addEventListener("input", () => {
      this.#drafts.save(this.#name, this.#field.value);
      this.#checkMentions();
    });
    const isComposing = watchComposition(this.#field);
    this.#field.addEventListener("keydown", (event) => {
      if (!isSendKey(event) || isComposing(event)) return;
      event.preventDefault();
      this.#submit();
    });
  }

  /** @param {string} name the open conversation's name */
  open(name) {
    this.#name = name;
    this.#field.value = this.#getDraft(name);
    this.mode.show(false);
    this.#showHint();
  }

  /** @param {string} name */
  hasDraft(name) {
    return name !== this.#name && this.#getDraft(name).trim() !== "";
  }

  /** @param {string} conversation the erased customer's account */
  forget(conversation) {
    this.#drafts.forget(conversation);
    if (conversation === this.#name) this.#field.value = "";
  }

  focus() {
    this.mode.switchTo(true);
  }

  /** @param {string} name */
  #getDraft(name) {
    return this.#drafts.get(name, (clientId) => this.#pending.has(clientId));
  }

  async #submit() {
    const [conversation, msg] = [this.#name, this.#field.value.trim()];
    if (msg === "") return this.#field.focus();
    const clientId = newClientId();
    this.#pending.add(clientId);
    this.#drafts.markSent(conversation, msg, clientId);
    this.#field.value = "";
    this.mode.switchTo(false);
    try {
      const result = await this.#api.addNote(conversation, { msg, clientId });
      this.#drafts.removeSent(conversation, clientId);
      this.#onChanged({ conversation, ...result });
      this.#confirm(conversation, msg);
    } catch (error) {
      showError(describeError(error));
      this.#restoreDraft(conversation, msg);
    }
    this.#pending.delete(clientId);
  }

  /**
   * Restore a note that could not be sent, in front of any newer draft.
   * @param {string} conversation
   * @param {string} msg
   */
  #restoreDraft(conversation, msg) {
    const text = [msg, this.#getDraft(conversation)].filter(Boolean).join("\n");
    this.#drafts.save(conversation, text);
    if (conversation !== this.#name) return;
    this.#field.value = text;
    this.mode.show(this.mode.isOn); // marks the draft
  }

  /**
   * Confirm a note, and report who is notified of it.
   * @param {string} conversation
   * @param {string} msg
   */
  #confirm(conversation, msg) {
    const { mentioned, unresolved } = parseMentions(msg, this.#colleagues());
    const here = mentioned.filter((person) => person.here);
    const away = mentioned.filter((person) => !person.here);
    /** @type {[string, "good" | "bad"][]} */
    const results = unresolved.map((mention) => [warningText(mention), "bad"]);
    if (here.length > 0) results.push([t("note.told", { names: joinNames(here) }), "good"]);
    if (away.length > 0) results.push([t("note.away", { names: joinNames(away) }), "bad"]);
    for (const [text, kind] of results) showToast(text, kind);
    if (conversation !== this.#name) return;
    this.#showHint(t("note.added"), ...results.map(([text]) => text));
  }

  /** Warn about unknown or ambiguous mentions while the note can still be edited. */
  #checkMentions() {
    const text = this.#field.value;
    const finished = text.replace(/[^\s@＠]+$/, ""); // the last word is being typed
    const colleagues = this.#colleagues();
    const [current, before] = [text, finished].map(
      (part) => parseMentions(part, colleagues).unresolved,
    );
    const names = before.map(({ name }) => name);
    this.#showHint(...current.filter(({ name }) => names.includes(name)).map(warningText));
  }

  /** @param {...string} sentences empty to show the default hint */
  #showHint(...sentences) {
    const text = sentences.length > 0 ? sentences.join(" ") : t("note.hint");
    setText(byId("note-hint", HTMLElement), text);
  }
}

/**
 * Find the mentions in a note: an @ followed by an account, a display name or a unique first name.
 * @template {{user: string, displayName: string}} Person
 * @param {string} msg
 * @param {Person[]} people the author's colleagues
 * @returns {{mentioned: Person[], unresolved: Unresolved[]}}
 */
export function parseMentions(msg, people) {
  /** @type {Set<Person>} */
  const mentioned = new Set();
  /** @type {Unresolved[]} */
  const unresolved = [];
  for (const { index = 0 } of msg.matchAll(/[@＠]/g)) {
    const text = msg.slice(index + 1);
    const [name] = /^[^\s@＠,.;:!?，。！？；：、]*/.exec(text) ?? [""];
    if (name === "" || EMAIL_CHAR.test(fold(msg.slice(0, index)).slice(-1))) continue;
    const exact = longestMatches(text, people, ({ user, displayName }) => [user, displayName]);
    const found = exact.length > 0 ? exact : longestMatches(text, people, firstName);
    if (exact.length > 0 || found.length === 1) for (const person of found) mentioned.add(person);
    else unresolved.push({ name, candidates: found.map(({ displayName }) => displayName) });
  }
  return { mentioned: [...mentioned], unresolved };
}

/**
 * @template {{user: string, displayName: string}} Person
 * @param {string} text
 * @param {Person[]} people
 * @param {(person: Person) => string[]} getNames
 * @returns {Person[]} the colleagues whose name is the longest prefix of the text
 */
function longestMatches(text, people, getNames) {
  const folded = fold(text);
  const isPrefix = (/** @type {string} */ name) =>
    name !== "" && folded.startsWith(name) && !LETTER.test(folded.slice(name.length)[0] ?? "");
  const lengths = people.map((person) =>
    Math.max(0, ...getNames(person).map(fold).filter(isPrefix).map(({ length }) => length)),
  );
  const longest = Math.max(1, ...lengths);
  return people.filter((_person, index) => lengths[index] === longest);
}

/** @param {{displayName: string}} colleague */
function firstName({ displayName }) {
  return displayName.trim().split(/\s+/).slice(0, 1);
}

/** @param {Unresolved} unresolved */
function warningText({ name, candidates }) {
  if (candidates.length === 0) return t("note.nobody", { name: `@${name}` });
  return t("note.several", { name: `@${name}`, names: candidates.join(", ") });
}

/** @param {Colleague[]} colleagues */
function joinNames(colleagues) {
  return colleagues.map(({ displayName }) => displayName).join(", ");
}
