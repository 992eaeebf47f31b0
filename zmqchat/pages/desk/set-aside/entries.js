/**
 * Requests and describes set-aside mail, for its list and for the desk's search.
 *
 * @typedef {ApiSchemas["SetAsideMail"]} Entry
 * @typedef {ApiSchemas["SetAsidePage"]} EntryPage
 */

import { t } from "../../ui/i18n.js";

const MAX_FIRST_ENTRIES = 1000;
/** @type {Record<string, import("../../ui/i18n.js").Key>} */
const REASONS = {
  bounce: "set_aside.bounce",
  delayed: "set_aside.delayed",
  complaint: "set_aside.complaint",
  list: "set_aside.list",
  own: "set_aside.own",
  blocked: "set_aside.blocked",
  no_sender: "set_aside.no_sender",
  spam: "set_aside.spam",
  rule: "set_aside.rule",
  notice: "set_aside.notice",
  too_many: "set_aside.too_many",
};

/**
 * @param {import("../../net/api.js").Api} api
 * @param {string} words
 * @param {number} [before]
 * @returns {Promise<EntryPage>}
 */
export async function fetchEntries(api, words, before) {
  const route = "/api/set-aside";
  const request = words
    ? api.search(route, { q: words, before })
    : api.get(route, { query: { before } });
  return (await request).data;
}

/**
 * Return the start of the list with all new entries, which a page of spam may precede.
 * @param {import("../../net/api.js").Api} api
 */
export async function fetchNewEntries(api) {
  let page = await fetchEntries(api, "");
  const count = page.next ? (await api.get("/api/set-aside/counts")).data.new : 0;
  const lacksNew = () => page.mails.filter(({ isNew }) => isNew).length < count;
  while (page.next && page.mails.length < MAX_FIRST_ENTRIES && lacksNew()) {
    const older = await fetchEntries(api, "", page.next);
    const mark = Math.max(page.mark, older.mark);
    page = { ...older, mark, mails: [...page.mails, ...older.mails] };
  }
  return page;
}

/** @param {Entry} entry */
export function describeSender({ sender, via }) {
  return sender?.name || sender?.address || via?.address || t("set_aside.no_sender");
}

/** @param {Entry} entry */
export function describeReason({ reason }) {
  return t(REASONS[reason] ?? "set_aside.automatic");
}
