/** Renders the desk from the state of its components. */

import { watchTime } from "./relative-time.js";
import { closeHandledNotifications } from "./handled-notifications.js";
import { byId, setText } from "../ui/dom.js";
import { showEmptyPane } from "./empty-pane.js";
import { names } from "../chat/session.js";
import { showConversationHead } from "./conversation-head.js";
import { t, watchLanguage } from "../i18n.js";
import {
  buttons,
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
  showEmptyPane(waiting);
  const title = t("desk.name");
  document.title = waiting ? `(${waiting}) ${title}` : title;
  if (!inbox.isLoaded || isReadOnly) return;
  reportErrors(closedStrip.show(lists.waiting));
  closeHandledNotifications(chat.name, roster);
}

/** @param {string | null} name */
function showSelected(name) {
  const summary = roster.summary(name ?? "");
  const caseState = name === null ? null : (summary.case ?? entries.case);
  showConversationHead(name, caseState);
  customer.show(name);
  if (name === null) return;
  details.show(names.get(name), presence.people.has(name));
}
