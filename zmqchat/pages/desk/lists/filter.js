/**
 * The filter beside the tabs. It survives a reload, and is described in a strip above the lists.
 *
 * Team, label and channel apply to every list. Status and assignee lead to "All", though a link can
 * filter "Waiting" by assignee. Both end when another tab is chosen,
 * since they would hide the customers who are waiting.
 *
 * @typedef {import("./filter-rules.js").ListFilter} ListFilter
 *
 * @typedef {object} FilterField
 * @property {keyof ListFilter} name
 * @property {string} title
 * @property {string} any the text of the choice that does not filter
 * @property {[string, string][]} choices values and their texts
 */

import { staffName } from "../../shell/staff-name.js";
import { linkedFilter } from "../../shell/address.js";
import { kindName, listUsedKinds } from "../../shell/channel-kinds.js";
import { byId, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { Popover } from "../../ui/popover.js";
import { account, directory, lists, renderers, search, team } from "../components.js";
import { labels } from "../state/label-directory.js";

const button = byId("filter-open", HTMLButtonElement);

export function activateFilter() {
  button.addEventListener("click", openMenu);
  byId("filter-clear", HTMLElement).addEventListener("click", () => {
    setFilter({});
    button.focus();
  });
  byId("tabs", HTMLElement).addEventListener("change", () => {
    const { status, assignee, ...rest } = lists.filter;
    if (byId("all-panel", HTMLElement).hidden && (status ?? assignee) !== undefined) setFilter(rest);
  });
  renderers.push(renderStrip);
  labels.watchers.add(dropDeletedLabel);
  search.setLabels({ list: () => labels.all, open: (id) => showFiltered({ label: String(id) }) });
  const [assignee, kind] = ["assignee", "channel"].map((name) => linkedFilter.get(name) ?? undefined);
  const linked = { assignee, channel: kind === "chat" ? "" : kind };
  if (linkedFilter.get("list") === "waiting") {
    byId("waiting-tab", HTMLElement).click();
    lists.showReserved(true);
    setFilter(linked);
  } else if ((assignee ?? kind) === undefined) applyFilter(history.state?.filter ?? {});
  else showFiltered({ ...linked, status: "open" });
}

/** @param {ListFilter} filter shown in the "All" list */
export function showFiltered(filter) {
  search.close();
  byId("all-tab", HTMLElement).click();
  setFilter(filter);
}

/** @param {ListFilter} filter */
function applyFilter(filter) {
  if ((filter.status ?? filter.assignee) === undefined) setFilter(filter);
  else showFiltered(filter);
}

/** @param {ListFilter} filter */
function setFilter(filter) {
  history.replaceState({ ...history.state, filter }, "");
  lists.setFilter(filter);
}

function dropDeletedLabel() {
  if (labels.error) return;
  const { label, ...rest } = lists.filter;
  if (label && labels.all.every(({ id }) => String(id) !== label)) setFilter(rest);
}

/** @returns {FilterField[]} */
function listFields() {
  const colleagues = (team?.others ?? []).map(({ user }) => choice(user, team?.getName(user) ?? user));
  const own = account && !account.auditor ? [choice(account.user, staffName(account.displayName))] : [];
  const kinds = listUsedKinds();
  return [
    {
      name: "status",
      title: t("filter.status"),
      any: t("desk.all"),
      choices: [
        ["open", t("filter.open")],
        ["urgent", t("case.urgent")],
        ["snoozed", t("desk.snoozed")],
        ["done", t("people.done")],
      ],
    },
    {
      name: "assignee",
      title: t("filter.assignee"),
      any: t("filter.anyone"),
      choices: account ? [["", t("desk.assigned_to_nobody")], ...own, ...colleagues] : [],
    },
    {
      name: "team",
      title: t("team.title"),
      any: t("filter.all_teams"),
      choices: (directory?.all ?? []).map(({ id, name }) => choice(id, name)),
    },
    {
      name: "label",
      title: t("filter.label"),
      any: t("labels.all"),
      choices: labels.all.map(({ id, name }) => choice(String(id), name)),
    },
    {
      name: "channel",
      title: t("filter.channel"),
      any: t("desk.all"),
      choices: kinds.length > 0 ? ["", ...kinds].map((kind) => choice(kind, kindName(kind))) : [],
    },
  ];
}

/**
 * @param {string} value
 * @param {string} text
 * @returns {[string, string]}
 */
function choice(value, text) {
  return [value, text];
}

function openMenu() {
  const content = listFields().filter(({ choices }) => choices.length > 0).map(makeField);
  const focus = content[0].querySelector("select") ?? undefined;
  new Popover({ id: "filter-menu", title: t("filter.title"), anchor: button, content, focus });
}

/** @param {FilterField} field */
function makeField({ name, title, any, choices }) {
  const select = make("select", "", new Option(any), ...choices.map(([, text]) => new Option(text)));
  select.id = `${name}-filter`;
  select.selectedIndex = choices.findIndex(([value]) => value === lists.filter[name]) + 1;
  select.addEventListener("change", () => {
    const value = choices[select.selectedIndex - 1]?.[0];
    applyFilter({ ...lists.filter, [name]: value });
  });
  const label = Object.assign(make("label", "", title), { htmlFor: select.id });
  return make("div", "popover-field", label, select);
}

function renderStrip() {
  const isSet = lists.isFiltered;
  byId("filter-strip", HTMLElement).hidden = !isSet;
  button.classList.toggle("active", isSet);
  setText(byId("filter-text", HTMLElement), isSet ? listFields().flatMap(describe).join(" · ") : "");
}

/** @param {FilterField} field */
function describe({ name, choices }) {
  const value = lists.filter[name];
  if (value === undefined) return [];
  if (name === "assignee" && value) return t("desk.assigned_to", { name: team?.getName(value) ?? value });
  return choices.find(([other]) => other === value)?.[1] ?? [];
}
