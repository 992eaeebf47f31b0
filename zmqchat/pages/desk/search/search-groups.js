/**
 * Combines the server's search results with the names, labels and teams that the desk has loaded.
 *
 * @typedef {import("../state/matches.js").Match} Match
 * @typedef {import("../state/query.js").Query} Query
 * @typedef {import("../set-aside/entries.js").EntryPage} EntryPage
 *
 * @typedef {object} SearchSources
 * @property {import("../../net/api.js").Api} api
 * @property {import("../../chat/display-names.js").DisplayNames} names
 * @property {import("../state/roster.js").Roster} roster
 * @property {import("../state/presence.js").Presence} presence
 * @property {import("../state/team-directory.js").TeamDirectory | null} directory
 * @property {import("../state/search-requests.js").SearchRequests} requests
 * @property {(match: Partial<Match> & {conversation: string}) => void} onJump
 * @property {(changes: Partial<Query>) => void} onList shows the list with a changed query
 * @property {() => {id: number, name: string}[]} [listLabels]
 * @property {(query: string, id?: number) => void} [openSetAside] only for an agent who has a mailbox
 *
 * @typedef {object} SearchResult
 * @property {string} key unique within its group
 * @property {() => HTMLElement} render
 * @property {() => void} open
 */

import { makeFileMarker, updateFileMarker } from "../../chat/attachment.js";
import { displayText } from "../../chat/quote.js";
import { t } from "../../ui/i18n.js";
import { icon, make } from "../../ui/dom.js";
import { fold, makeMatcher } from "../../ui/search-text.js";
import { dropSubject, excerpt } from "./highlight.js";
import { prependField } from "./found-field.js";
import { formatWaitTime, showTime } from "../../shell/relative-time.js";
import { staffName } from "../../shell/staff-name.js";
import { describeReason, describeSender } from "../set-aside/entries.js";

const EXCERPT_CHARS = 140;
const SUBJECT_CHARS = 40;

/**
 * @param {string} query
 * @param {Match[]} found
 * @param {SearchSources} sources
 */
export function findCustomers(query, found, sources) {
  const { names, roster, presence } = sources;
  const matches = makeMatcher(query);
  const customers = new Map(found.filter(({ byName }) => byName).map((one) => [one.conversation, one]));
  // Search generated account names only for hex-like queries, not for order numbers or words.
  const isAccountId = /^(?=.*\d)(?=.*[a-f])\w{4,}$/.test(query);
  const known = [...roster.names, ...presence.people.keys()].filter((name) => !roster.isHidden(name));
  const loaded = known.filter(
    (name) => matches(names.get(name)) || (isAccountId && name.startsWith(`v-${query}`)),
  );
  const exact = loaded.filter((name) => fold(names.get(name)) === fold(query));
  const atWordStart = loaded.filter((name) => ` ${fold(names.get(name))}`.includes(` ${fold(query)}`));
  return [...new Set([...exact, ...atWordStart, ...loaded, ...customers.keys()])].map((name) => {
    const { newest, subject } = roster.summary(name);
    const match = customers.get(name);
    const heading = [subject || match?.subject, match?.email].filter(Boolean).join(" · ");
    const detail = heading || (newest ? displayText(newest) : match?.field ? "" : name);
    const isBlocked = match?.isBlocked || roster.summary(name).case?.blocked;
    return customerResult(name, markBlocked(isBlocked) + detail, query, sources, match?.field);
  });
}

/**
 * @param {Match} match
 * @param {string} query
 * @param {SearchSources} sources
 * @returns {SearchResult}
 */
export function textResult(match, query, { names, roster, onJump }) {
  const { conversation, kind, author } = match;
  const subject = match.subject ?? roster.summary(conversation).subject ?? "";
  const render = () => {
    const marker = makeFileMarker();
    updateFileMarker(marker, Boolean(match.isFile));
    const body = highlight(dropSubject(match.excerpt, subject), query);
    const parts = [...makeSubject(subject, query), author ? byline(author) : "", marker, ...body];
    const text = prependField(match.field, query, kind === "conversation" ? highlight(subject, query) : parts);
    const symbol = subject ? "email" : "speech";
    return makeHit(kind === "note" ? "note-mode" : symbol, make("bdi", "", names.get(conversation)), [markBlocked(match.isBlocked), ...text], makeTime(match.time));
  };
  return { key: conversation, open: () => onJump(match), render };
}

/**
 * Find labels or teams, each of which opens its list.
 * @param {string} query
 * @param {"label" | "team"} field
 * @param {SearchSources} sources
 * @returns {SearchResult[]}
 */
export function findFilters(query, field, { listLabels, directory, onList }) {
  const matches = makeMatcher(query);
  /** @type {{id: number | string, name: string}[]} */
  const choices = (field === "label" ? listLabels?.() : directory?.all) ?? [];
  return choices.filter(({ name }) => matches(name)).map(({ id, name }) => ({
    key: String(id),
    open: () => onList({ tab: "all", filter: { [field]: String(id) }, text: "", dates: "" }),
    render: () => makeHit(field === "label" ? "tag" : "group", make("bdi", "", ...highlight(name, query))),
  }));
}

/**
 * @param {string} query
 * @param {EntryPage | null | undefined} setAside
 * @param {SearchSources} sources
 * @returns {SearchResult[]}
 */
export function findSetAside(query, setAside, { openSetAside }) {
  if (!setAside || !openSetAside) return [];
  const results = setAside.mails.map((entry) => ({
    key: String(entry.id),
    open: () => openSetAside(query, entry.id),
    render: () => makeSetAsideHit(entry, query),
  }));
  const render = () => makeHit("tray", make("span", "", t("set_aside.search")));
  return setAside.hasMore ? [...results, { key: "all", open: () => openSetAside(query), render }] : results;
}

/**
 * @param {import("../set-aside/entries.js").Entry} entry
 * @param {string} query
 */
export function makeSetAsideHit(entry, query) {
  const title = make("bdi", "", ...highlight(describeSender(entry), query));
  const subject = highlight(entry.subject || entry.preview || t("email.no_subject"), query);
  const text = entry.reason === "spam" ? [describeReason(entry), " · ", ...subject] : subject;
  return makeHit("email", title, text, makeTime(entry.time));
}

/**
 * @param {string | undefined} subject
 * @param {string} query
 */
function makeSubject(subject, query) {
  return subject ? [make("bdi", "", ...excerpt(subject, query, SUBJECT_CHARS, SUBJECT_CHARS / 2)), " · "] : [];
}

/**
 * @param {string} name the customer's account
 * @param {string} detail
 * @param {string} query
 * @param {SearchSources} sources
 * @param {Match["field"]} field
 * @returns {SearchResult}
 */
function customerResult(name, detail, query, { names, roster, onJump }, field) {
  const { lastTime, case: state } = roster.summary(name);
  return {
    key: name,
    open: () => onJump({ conversation: name }),
    render: () => {
      const title = make("bdi", "", ...highlight(names.get(name), query));
      const time = state?.waitingSince ? makeTime(state.waitingSince, formatWaitTime) : makeTime(lastTime);
      return makeHit("person", title, prependField(field, query, highlight(detail, query)), time);
    },
  };
}

/**
 * Create a row of the results.
 * @param {string} iconName
 * @param {HTMLElement} title
 * @param {(Node | string)[]} [text]
 * @param {Node} [end] a time, or the keys of a command
 */
export function makeHit(iconName, title, text = [], end) {
  title.classList.add("hit-name");
  return make("span", "hit", icon(iconName), title, make("bdi", "hit-text", ...text), end ?? "");
}

/**
 * @param {string} isoTime "" if unknown
 * @param {(date: Date) => string} [format]
 */
function makeTime(isoTime, format) {
  const time = make("time");
  if (isoTime) showTime(time, isoTime, format);
  return time;
}

/**
 * @param {string} text
 * @param {string} query
 */
function highlight(text, query) {
  return excerpt(text, query, EXCERPT_CHARS);
}

/** @param {boolean | undefined} isBlocked */
function markBlocked(isBlocked) {
  return isBlocked ? `${t("people.blocked")} · ` : "";
}

/** @param {string} name */
function byline(name) {
  return t("people.preview", { name: staffName(name), text: "" });
}
