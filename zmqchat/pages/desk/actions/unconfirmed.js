/**
 * Remembers each Done, snooze and handover in this tab until its outcome is known. After a reload
 * or a missing response, the action is looked up in the case's entries, and never sent again.
 *
 * @typedef {import("../../client/protocol.js").CaseEntry} CaseEntry
 * @typedef {{conversation: string, customer: string, act: string, version: number}} Unconfirmed
 */

import { api, desk, names, observers } from "../../chat/session.js";
import { newClientId } from "../../client/client-id.js";
import { KEY } from "../../client/protocol.js";
import { Refused } from "../../client/rest.js";
import { ACTION_PREFIX } from "../../compose/clear-local-data.js";
import { OutcomeUnknown } from "../../net/changes.js";
import { Resource } from "../../net/resource.js";
import { tabStorage } from "../../ui/browser/storage.js";
import { t } from "../../ui/i18n.js";
import { showError } from "../../ui/toasts.js";
import { account } from "../components.js";
import { getPanelDrafts } from "./panel-drafts.js";

const NOTICE_MS = 15_000; // the agent does not expect it

/** @type {Set<Unconfirmed>} */
const running = new Set();

const getUser = () => account?.user ?? desk;
const getPrefix = () => `${ACTION_PREFIX}${getUser()}/`;

export function watchUnconfirmed() {
  for (const key of tabStorage.keys(getPrefix())) lookUp(key, JSON.parse(tabStorage.get(key)));
  observers.push({
    onEvent: ({ key, data }) => {
      if (key === KEY.CASE && data.entry) forgetDeliveredDraft(data.conversation, data.entry);
    },
  });
}

/**
 * @template T
 * @param {import("../state/case-requests.js").CaseSnapshot} target
 * @param {string} act
 * @param {Promise<T>} step the action's request, or something that it waits for
 */
export async function trackAction({ conversation, version = 0 }, act, step) {
  const key = getPrefix() + newClientId();
  const action = { conversation, customer: names.get(conversation), act, version };
  tabStorage.set(key, JSON.stringify(action));
  running.add(action);
  try {
    const result = await step;
    tabStorage.set(key, "");
    return result;
  } catch (error) {
    if (error instanceof OutcomeUnknown) lookUp(key, action);
    else tabStorage.set(key, "");
    throw error;
  } finally {
    running.delete(action);
  }
}

/** @param {string | null} conversation */
export function listRunningActions(conversation) {
  return [...running]
    .filter((action) => action.conversation === conversation)
    .map(({ act }) => act);
}

/**
 * @param {string} key
 * @param {Unconfirmed} action
 */
async function lookUp(key, { conversation, customer, act, version }) {
  const params = { user: conversation };
  const history = new Resource(
    () => api.get("/api/conversations/{user}/entries", { params }),
    () => {},
  );
  await history.open("");
  const { data: result, error } = history;
  history.close();
  // After another refusal, such as that of an expired sign-in, the next page asks again.
  const isGone = error instanceof Refused && ["not_found", "erased"].includes(error.code);
  if (result || isGone) tabStorage.set(key, "");
  if (!result) return;
  const entries = /** @type {CaseEntry[]} */ (result.data);
  // A version is a time.
  const applied = entries.filter(
    (entry) => getOwnAction(entry) === act && Date.parse(entry.createTime) > version,
  );
  for (const entry of applied) forgetDeliveredDraft(conversation, entry);
  if (applied.length > 0 || (act === "done" && result.case?.status === "done")) return;
  showError(t("case.not_applied", { customer }), NOTICE_MS);
}

/**
 * @param {CaseEntry} entry
 * @returns {string} "" if somebody else has acted
 */
function getOwnAction({ author, kind, reason }) {
  if (author !== getUser()) return "";
  return reason === "snoozed" ? "snooze" : kind;
}

/**
 * @param {string} conversation
 * @param {CaseEntry} entry
 */
function forgetDeliveredDraft(conversation, entry) {
  const act = getOwnAction(entry);
  if (act !== "give" && act !== "snooze") return;
  const drafts = getPanelDrafts(act === "give" ? "assign" : "snooze");
  const draft = drafts.get(conversation, () => false);
  if (draft.trim() === entry.msg.trim()) drafts.forget(conversation);
}
