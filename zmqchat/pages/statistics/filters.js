/**
 * The filters of the "Over time" view. They are stored in the URL.
 */

import { kindName, listUsedKinds } from "../shell/channel-kinds.js";
import { staffName } from "../shell/staff-name.js";
import { byId, setText } from "../ui/dom.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { lastDays, getNamedPeriod, parseDate } from "./periods.js";
import { fetchData, setError } from "./requests.js";
import { whenLoaded } from "../shell/forms/loading.js";

const form = byId("filters", HTMLFormElement);
const periodMenu = byId("periods", HTMLSelectElement);
const [filterButton, menuRow] = ["filter", "menus"].map((id) => byId(id, HTMLElement));
const [fromInput, toInput] = ["from", "to"].map((id) => byId(id, HTMLInputElement));
const menus = ["team", "label", "colleague", "channel"].map((id) => byId(id, HTMLSelectElement));
const [teamMenu, labelMenu, agentMenu, channelMenu] = menus;

/** @type {Map<string, string>} the names by id */
let deletedTeams = new Map();

/**
 * @param {import("../client/protocol.js").Account} account
 * @param {URLSearchParams} params the initial filters
 * @param {() => void} onChanged called with valid filters only
 */
export async function activateFilters(account, params, onChanged) {
  const apply = () => {
    if (!form.checkValidity()) return;
    const isReversed = fromInput.value > toInput.value;
    setError(form, isReversed ? () => t("period.reversed") : null);
    if (isReversed) return;
    const { value: period } = periodMenu; // "" for a custom date range
    const query = period ? { period, ...getMenuValues() } : currentFilters();
    history.replaceState(history.state, "", "?" + new URLSearchParams(query));
    filterButton.classList.toggle("active", hasActiveFilter());
    onChanged();
  };
  await loadMenus(account, params);
  form.addEventListener("submit", (event) => event.preventDefault());
  form.addEventListener("change", apply);
  periodMenu.addEventListener("change", () => {
    applyPeriod();
    apply();
  });
  filterButton.addEventListener("click", () => showMenus(!!menuRow.hidden));
  showMenus(hasActiveFilter());
  const invalidDate = restorePeriod(params);
  apply();
  if (invalidDate) setError(form, () => t("period.bad_date", { text: invalidDate }));
}

/** @returns {import("./requests.js").Filters} */
export function currentFilters() {
  return { from: fromInput.value, to: toInput.value, ...getMenuValues() };
}

export function isEditingDate() {
  return document.activeElement === fromInput || document.activeElement === toInput;
}

/** @param {string} id */
export function getTeamName(id) {
  const lastName = deletedTeams.get(id);
  if (lastName) return t("routing.deleted", { id: lastName });
  return [...teamMenu.options].find(({ value }) => value === id)?.text ?? id;
}

/** @param {"team" | "label"} name */
export function hasChoices(name) {
  return (name === "team" ? teamMenu : labelMenu).length > 1;
}

/** @param {boolean} isAllowed */
export function allowAgentFilter(isAllowed) {
  agentMenu.hidden = !isAllowed;
  filterButton.hidden = menus.every(({ hidden }) => hidden);
}

/**
 * Add the agents who have figures but are missing from the team's list, such as disabled ones.
 * @param {import("./requests.js").Summary[]} agents
 */
export function offerAgents(agents) {
  for (const { key, name } of agents.filter(({ key }) => key)) {
    const option = [...agentMenu.options].find(({ value }) => value === key);
    if (option) option.text = staffName(name);
    else agentMenu.add(new Option(staffName(name), key));
  }
}

/** @param {boolean} isShown */
function showMenus(isShown) {
  menuRow.hidden = !isShown;
  filterButton.setAttribute("aria-expanded", String(isShown));
}

function hasActiveFilter() {
  return menus.some(({ value }) => value);
}

function getMenuValues() {
  const activeMenus = menus.filter(({ value }) => value);
  return Object.fromEntries(activeMenus.map(({ name, value }) => [name, value]));
}

/**
 * @param {URLSearchParams} params
 * @returns {string | undefined} an invalid date, if the URL has one
 */
function restorePeriod(params) {
  const week = lastDays(7);
  const requested = [params.get("from") || week.from, params.get("to") || week.to];
  const invalid = requested.find((text) => !parseDate(text));
  [fromInput.value, toInput.value] = invalid ? [week.from, week.to] : requested.map(parseDate);
  const named = [...periodMenu.options].find(({ value }) => value === params.get("period"));
  periodMenu.value = named?.value ?? "";
  applyPeriod();
  return invalid;
}

function applyPeriod() {
  const { value: name } = periodMenu;
  byId("dates", HTMLElement).hidden = name !== "";
  if (name) ({ from: fromInput.value, to: toInput.value } = getNamedPeriod(name));
}

/**
 * @param {import("../client/protocol.js").Account} account
 * @param {URLSearchParams} params
 */
async function loadMenus({ role, auditor, leads }, params) {
  const canSeeAll = role === "admin" || auditor;
  const updateAllTeamsLabel = () =>
    setText(teamMenu.options[0], t(canSeeAll ? "trend.all_teams" : "trend.my_teams"));
  updateAllTeamsLabel();
  watchLanguage(updateAllTeamsLabel);
  /** @type {(menu: HTMLSelectElement, value: string, text: string) => void} */
  const add = (menu, value, text) =>
    menu.add(new Option(text, value, false, value === params.get(menu.name)));
  for (const kind of ["", ...listUsedKinds()]) add(channelMenu, kind || "chat", kindName(kind));
  channelMenu.hidden = listUsedKinds().length === 0 && channelMenu.value === "";
  const paths = ["/api/teams", "/api/labels", "/api/team"];
  const [{ teams, deletedNames = {} }, labels, agents] = await whenLoaded(() =>
    Promise.all(paths.map((path) => fetchData(path))),
  );
  deletedTeams = new Map(Object.entries(deletedNames));
  for (const { id, name } of teams) if (canSeeAll || leads?.includes(id)) add(teamMenu, id, name);
  for (const { id, name } of labels) add(labelMenu, String(id), name);
  for (const { user, displayName } of agents) add(agentMenu, user, staffName(displayName));
  const linkedAgent = params.get(agentMenu.name);
  if (linkedAgent && agentMenu.value === "") add(agentMenu, linkedAgent, linkedAgent); // disabled
  for (const menu of [teamMenu, labelMenu]) menu.hidden = menu.length === 1;
  // Show the agent filter if the URL sets it, so that it can be cleared if the server rejects it.
  allowAgentFilter(agentMenu.value !== "");
}
