/** Renders the desk from the state of its components. */

import { watchTime } from "../shell/relative-time.js";
import { closeStaleNotifications } from "./status/handled-notifications.js";
import { byId, setText } from "../ui/dom.js";
import { LOADED, showLoadState } from "../net/load-state.js";
import { showEmptyPane } from "./empty-pane.js";
import { getOpenLetter } from "./letters/open-letter.js";
import { names, usesAccounts } from "../chat/session.js";
import { showChatHeading } from "./conversation/conversation-head.js";
import { activateCustomerPanel, showCustomer } from "./conversation/customer-panel.js";
import { isNewMessage } from "../chat/notices.js";
import { serverNow } from "../client/clock.js";
import { hasRecentInput, watchUserInput } from "../ui/browser/visibility.js";
import { QueueAlerts } from "./state/queue-alerts.js";
import { QUEUE } from "./state/inbox.js";
import { t, watchLanguage } from "../ui/i18n.js";
import {
  alerts,
  buttons,
  chat,
  delivery,
  details,
  entries,
  inbox,
  isReadOnly,
  listFeed,
  listRowsInUse,
  lists,
  oldRows,
  presence,
  queueDetails,
  render,
  renderers,
  reportErrors,
  roster,
} from "./components.js";

const queueAlerts = new QueueAlerts({
  isAttended: hasRecentInput,
  isSeen: (name) => lists.isSeen(name),
  isNewMessage: (time) => isNewMessage(time, serverNow()),
  alert: (name) => alerts.remind(roster.summary(name).preview),
});

export function startRendering() {
  activateCustomerPanel();
  renderers.push(renderNow);
  names.watch(render);
  watchLanguage(render);
  watchTime(render);
  watchUserInput(() => queueAlerts.onInput());
  for (const type of ["focus", "blur"]) addEventListener(type, render);
  render(); // the lists show progress before the first event
}

function renderNow() {
  lists.show(chat.name);
  byId("all-panel", HTMLElement).setAttribute("aria-busy", String(!inbox.isLoaded));
  showSelected(chat.name);
  const logFrame = /** @type {HTMLElement} */ (byId("log", HTMLElement).parentElement);
  showLoadState(logFrame, entries.state === "failed" ? entries : LOADED, t("search.notes"));
  const { isLoaded, people } = presence;
  const total = isLoaded ? t("desk.total", { count: people.size }) : "";
  setText(byId("online-total", HTMLElement), total);
  const { waiting: queue, notified } = lists.queue;
  const pending = [...new Set([...notified, ...queue.filter((name) => !lists.queue.getAnswerTime(name))])];
  buttons.next.disabled = !lists.isFiltered && ![...pending, ...lists.running.unattended].some((name) => name !== chat.name);
  const { unloadedCount } = lists;
  showEmptyPane(queue.length + unloadedCount);
  const title = t("desk.name");
  const pendingCount = pending.length + unloadedCount;
  const fullTitle = pendingCount > 0 ? `(${pendingCount}) ${title}` : title;
  // In Chromium, even writing the same title ends a step of Ctrl+Z.
  if (document.title !== fullTitle) document.title = fullTitle;
  if (!inbox.isLoaded) return;
  reportErrors(queueDetails.follow([...lists.queue.waits.keys()], inbox, listFeed));
  reportErrors(inbox.include(listRowsInUse()));
  oldRows.forgetIfDue();
  listFeed.follow(people, lists.showsOnline);
  if (isReadOnly) return;
  closeStaleNotifications(chat.name, roster, inbox.hasMore(QUEUE));
  queueAlerts.update(lists.queue.pressing);
}

/** @param {string | null} name */
function showSelected(name) {
  const summary = roster.summary(name ?? "");
  const caseState = name === null ? null : (summary.case ?? entries.case);
  const isLoading = usesAccounts && name !== null && !names.has(name) && !inbox.isLoaded;
  showChatHeading(name, caseState, isLoading);
  showCustomer(isLoading ? null : name, presence.people.has(name ?? ""));
  reportErrors(delivery.follow(name, presence.people.has(name ?? "")));
  if (name !== null && !isLoading && presence.isLoaded) {
    const copies = getOpenLetter()?.content.cc;
    delivery.showOutlook(names.get(name), details, entries.hasSignedIn(chat.messages), chat.replyBar.seq, copies);
  }
}
