/** Renders the desk from the state of its components. */

import { watchTime } from "./relative-time.js";
import { closeHandledNotifications } from "./handled-notifications.js";
import { byId, setText } from "../ui/dom.js";
import { showEmptyPane } from "./empty-pane.js";
import { names } from "../chat/session.js";
import { typingText } from "../chat/typing-text.js";
import { t, watchLanguage } from "../i18n.js";
import {
  buttons,
  caseBar,
  chat,
  closedStrip,
  customer,
  details,
  entries,
  inbox,
  isReadOnly,
  lists,
  mentions,
  presence,
  render,
  renderers,
  reportErrors,
  roster,
  typingTracker,
} from "./components.js";

export function startRendering() {
  renderers.push(renderNow);
  names.watch(render);
  watchLanguage(render);
  watchTime(render);
  for (const type of ["focus", "blur"]) addEventListener(type, render);
}

function renderNow() {
  lists.show(chat.name, inbox.hasMore);
  byId("all-panel", HTMLElement).setAttribute("aria-busy", String(!inbox.isLoaded));
  showSelected(chat.name);
  const { isLoaded, people } = presence;
  const total = isLoaded ? t("desk.total", { count: people.size }) : "";
  setText(byId("online-total", HTMLElement), total);
  mentions?.showCount();
  const waiting = lists.waiting.length;
  buttons.next.disabled = !lists.waiting.some((name) => name !== chat.name);
  const isNew = inbox.isLoaded && roster.names.length === 0;
  showEmptyPane({ isOpen: chat.name !== null, isNew, waiting });
  const title = t("desk.name");
  document.title = waiting ? `(${waiting}) ${title}` : title;
  if (!inbox.isLoaded || isReadOnly) return;
  reportErrors(closedStrip.show(lists.waiting));
  closeHandledNotifications(chat.name, roster);
}

/** @param {string | null} name */
function showSelected(name) {
  const displayName = name === null ? t("desk.nobody") : names.get(name);
  const activity = name === null ? "" : typingText(typingTracker.get(name), name);
  setText(byId("selected", HTMLElement), displayName);
  const suffix = name !== null && lists.hasDuplicateName(name) && displayName !== name ? name : "";
  setText(byId("selected-account", HTMLElement), suffix);
  setText(byId("typing", HTMLElement), activity);
  buttons.details.hidden = name === null;
  const summary = roster.summary(name ?? "");
  caseBar.show(name, name === null ? null : (summary.case ?? entries.case), summary.lastSeq);
  customer.show(name);
  if (name !== null) details.show(displayName, presence.people.has(name), entries.earlierClosures);
}
