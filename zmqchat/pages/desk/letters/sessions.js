/**
 * What this tab knows about the editing of a letter, beyond its record. None of it is sent.
 *
 * @typedef {import("./state/entry.js").Letter} Letter
 * @typedef {import("../../compose/drafts.js").Origin} Origin
 */

import { desk } from "../../chat/session.js";
import { Drafts, PANEL_PREFIXES } from "../../compose/drafts.js";
import { guardUnload } from "../../compose/unload-guard.js";
import { account } from "../components.js";
import { isSame } from "./state/content.js";
import { letterStore } from "./state/desk-store.js";

export class Session {
  /** Whether the agent has worked on it here, so that no other draft may take its place. */
  isTouched = false;
  /** Whether "Send" waits for its uploads, or for those of an earlier answer. */
  isPreparing = false;
  /** Whether it stays out of the field until the agent opens it. */
  isPutAside = false;
  /** @type {{content: Letter["content"], seen?: ApiSchemas["SeenRows"]} | undefined} */
  lastSend;
  isMovingToChat = false;
  /** What is still in the inputs of Cc and Bcc. */
  typedCopies = { cc: "", bcc: "" };
  /** Whether the node's default still decides if the answer quotes. */
  hasDefaultQuote = false;
  /** @type {string[] | undefined} the Cc of the answered mail, as last applied */
  routeCopies;
  /** @type {import("./files.js").Upload[]} the files that are not in the record yet */
  uploads = [];
  /** Resolves when no upload is running. */
  uploaded = Promise.resolve();

  /** @param {string} id the letter's, which can change */
  constructor(id) {
    this.id = id;
  }
}

/** @type {Map<string, Session>} */
const sessions = new Map();
/** Lets Assist's last change be undone after a reload. A conversation's "text" is the letter's id. */
const origins = new Drafts(account?.user ?? desk, PANEL_PREFIXES.assist);
const getOriginId = (/** @type {string} */ conversation) => origins.get(conversation, () => false);

export function activateSessions() {
  guardUnload(() => [...sessions.values()].some(({ uploads }) => uploads.length > 0));
  letterStore.onChange(() => {
    for (const id of sessions.keys()) if (!letterStore.get(id)) sessions.delete(id);
    if (letterStore.resource.state !== "loaded") return;
    for (const name of origins.conversations)
      if (!letterStore.get(getOriginId(name))) origins.forget(name);
  });
}

/** @param {string} id */
export function getSession(id) {
  const session = sessions.get(id) ?? new Session(id);
  sessions.set(id, session);
  return session;
}

/**
 * @param {string} id
 * @param {string} newId
 */
export function moveSession(id, newId) {
  const session = getSession(id);
  session.id = newId;
  sessions.delete(id);
  sessions.set(newId, session);
}

/**
 * @param {Letter} letter
 * @returns {Origin | undefined}
 */
export function getOrigin({ id, content }) {
  const conversation = content.conversation ?? "";
  if (getOriginId(conversation) === id) return origins.getOrigin(conversation);
  return content.generated ? { generated: true, isRestored: true } : undefined;
}

/**
 * @param {Letter} letter
 * @param {Origin | undefined} origin
 */
export function saveOrigin({ id, content: { conversation } }, origin) {
  if (conversation === null) return;
  if (origin) origins.save(conversation, id, undefined, origin);
  else if (getOriginId(conversation) === id) origins.forget(conversation);
}

/**
 * Return whether a letter has passed Send before, with the same recipients and quote. It then needs
 * nothing that is still loading.
 * @param {Letter | null} letter
 */
export function isCorrection(letter) {
  const sent = letter && getSession(letter.id).lastSend?.content;
  if (!letter || !sent) return false;
  const names = /** @type {const} */ (["to", "cc", "bcc", "replyRoute", "quote"]);
  return names.every((name) => isSame(sent[name], letter.content[name]));
}
