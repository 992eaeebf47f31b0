/** One list in the customer panel: other e-mail threads, linked conversations and earlier topics. */

import { formatDay } from "../../chat/days.js";
import { kindIcon } from "../../shell/channel-kinds.js";
import { byId, make, setText } from "../../ui/dom.js";
import { isolate, t } from "../../ui/i18n.js";
import { showsNodes } from "../../ui/unchanged.js";
import { chat, isReadOnly, lists, navigation, person, team } from "../components.js";
import { showFailure } from "../actions/case-actions.js";
import { getCustomerChannel, joinParts } from "../conversation/channels.js";
import { listEarlierTopics } from "../conversation/topic-history.js";
import { describeWait } from "../lists/deadline-text.js";
import { compareOthers, listOthers } from "./others.js";
import { unlink } from "./person-panel.js";

const SHOWN_AT_FIRST = 3;

const list = byId("others-list", HTMLElement);
const more = byId("others-more", HTMLElement);
/** @type {string | null} the conversation whose list is complete */
let expanded = null;

export function showOthers() {
  if (expanded !== chat.name) expanded = null;
  const others = listOthers().map((one) => ({ ...one, makeItem: () => makeOther(one) }));
  const topics = listEarlierTopics().map((one) => ({
    ...one,
    case: null,
    makeItem: () => makeTopic(one),
  }));
  const all = [...others, ...topics].sort(compareOthers);
  const shown = expanded === null ? all.slice(0, SHOWN_AT_FIRST) : all;
  byId("customer-others", HTMLElement).hidden = all.length === 0;
  setText(
    byId("others-title", HTMLElement),
    t(others.length > 0 ? "others.title" : "topics.earlier"),
  );
  replaceItems(shown.map((one) => one.makeItem()));
  more.hidden = shown.length === all.length && !person.hasMoreThreads;
  more.onclick = async () => {
    if (shown.length === all.length) await showFailure(person.loadMoreThreads());
    expanded = chat.name;
    showOthers();
    list.children[shown.length]?.querySelector("button")?.focus();
  };
}

/** @param {HTMLElement[]} items the focus stays on its button, if that still exists */
function replaceItems(items) {
  if (showsNodes(list.children, items)) return;
  const focused = list.querySelector(":focus");
  list.replaceChildren(...items);
  if (focused) (document.getElementById(focused.id) ?? byId("customer-menu", HTMLElement)).focus();
}

/** @param {import("./others.js").OtherConversation} other */
function makeOther(other) {
  const { conversation, title, linked } = other;
  const open = makeOpener(conversation, make("bdi", "", title), describeState(other));
  open.id = `other-${encodeURIComponent(conversation)}`;
  open.onclick = () => navigation.openForReply(conversation);
  if (!linked) return make("li", "", open);
  const proof = t(linked.verified ? "customer.verified" : "person.unverified");
  if (linked.address) open.append(make("small", "", joinParts(isolate(linked.address), proof)));
  const remove = make("button", "quiet", t("person.unlink"));
  remove.id = `unlink-${open.id}`;
  remove.setAttribute("aria-describedby", open.id);
  remove.onclick = () => unlink(chat.name ?? "", linked);
  return make("li", "person-linked", open, isReadOnly ? "" : remove);
}

/** @param {import("./others.js").OtherConversation} other */
function describeState({ conversation, case: state, time }) {
  const day = formatDay(new Date(time));
  if (state?.status !== "open") return [joinParts(state && t("case.is_done"), day)];
  const assignee = team?.isMine(state) ? t("message.you") : team?.assigneeName(state);
  if (!state.waitingSince)
    return [joinParts(t(state.snoozed ? "desk.snoozed" : "others.answered"), assignee, day)];
  const wait = lists.queue.getWait(conversation);
  return [
    make("b", "", t("desk.waiting")),
    " · ",
    joinParts(assignee, wait ? describeWait(wait).long : day),
  ];
}

/** @param {ReturnType<typeof listEarlierTopics>[number]} topic */
function makeTopic({ firstSeq, title, outcome }) {
  const open = makeOpener(chat.name, title, [outcome]);
  open.id = `topic-${firstSeq}`;
  open.onclick = () => navigation.jump(chat.name ?? "", firstSeq);
  return make("li", "", open);
}

/**
 * @param {string | null} conversation
 * @param {HTMLElement} title
 * @param {(string | Node)[]} state
 */
function makeOpener(conversation, title, state) {
  return make(
    "button",
    "quiet",
    kindIcon(getCustomerChannel(conversation)),
    title,
    make("small", "", ...state),
  );
}
