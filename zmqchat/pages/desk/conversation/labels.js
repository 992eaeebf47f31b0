/**
 * The desk's label controls: the menu item, the list filter, and the topic
 * history.
 */

import { KEY } from "../../net/protocol.js";
import { observers } from "../../chat/session.js";
import { byId } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";
import {
  chat,
  currentCase,
  inbox,
  isReadOnly,
  lists,
  renderers,
  reportErrors,
  search,
} from "../components.js";
import { labels } from "../state/label-directory.js";
import { pickLabel } from "./label-picker.js";
import { renderTopics } from "./topic-history.js";

const button = byId("case-label", HTMLButtonElement);
const filter = byId("label-filter", HTMLSelectElement);

/** @type {string | null} */
let shownName = null;

export function activateLabels() {
  lists.rows.getLabels = (ids) => labels.find(ids).map(({ name, colour }) => ({ name, color: colour }));
  observers.push({ onEvent: ({ key }) => key === KEY.WELCOME && labels.reload() });
  renderers.push(renderButton, renderTopics);
  labels.watchers.add(renderFilter);
  watchLanguage(renderFilter);
  search.setLabels({ list: () => labels.all, open: showLabelled });
  button.addEventListener("click", () => openPicker(false));
  filter.addEventListener("change", () => filterByLabel(Number(filter.value) || null));
}

/** @returns {Promise<boolean>} whether to continue closing the open conversation */
export async function askForLabel() {
  return !labels.asksOnClose || currentLabels().length > 0 || openPicker(true);
}

/** @param {number | null} id a label id, or null to show all conversations */
function filterByLabel(id) {
  filter.value = String(id ?? "");
  filter.classList.toggle("active", id !== null);
  lists.setFilter(id === null ? null : (state) => state?.labels?.includes(id) ?? false);
  if (id !== null && inbox.hasMore) reportErrors(inbox.loadLabelled(id));
}

/** @param {number} id a label from the search results */
function showLabelled(id) {
  search.close();
  byId("all-tab", HTMLElement).click();
  filterByLabel(id);
}

function currentLabels() {
  return labels.find(currentCase()?.labels);
}

/** @param {boolean} isClosing */
function openPicker(isClosing) {
  const [conversation, applied] = [chat.name ?? "", currentCase()?.labels ?? []];
  return pickLabel({ anchor: byId("case-more", HTMLElement), conversation, applied, isClosing });
}

function renderButton() {
  if (chat.name !== shownName) labels.reloadIfStale();
  shownName = chat.name;
  button.hidden = currentCase() === null || isReadOnly;
}

function renderFilter() {
  const { value } = filter;
  const options = labels.all.map(({ id, name }) => new Option(name, String(id)));
  filter.replaceChildren(new Option(t("labels.all"), ""), ...options);
  filter.hidden = options.length === 0;
  filter.value = value;
  if (filter.value !== value) filterByLabel(null); // the label was deleted
}
