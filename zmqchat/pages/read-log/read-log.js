/**
 * The page for the read log, an audit log of who accessed which customer data. Admins and auditors
 * can view the log; only admins can configure it.
 *
 * @typedef {import("../net/staff.js").ReadLogEntry} ReadLogEntry
 */

import { formatFullTime } from "../shell/relative-time.js";
import { menuControl, switchControl } from "../shell/forms/controls.js";
import { button, formCard, hint, liveRegion, row, setAriaLabel } from "../shell/forms/parts.js";
import { StaffApi } from "../net/staff.js";
import { account, credentials } from "../shell/forms/api.js";
import { getCard, loadCards } from "../settings/cards.js";
import { formatDuration } from "../shell/forms/formats.js";
import { reloadPage, settingField } from "../settings/setting.js";
import { activateAppHeader } from "../shell/app-header.js";
import { loadProblems, showMenu } from "../shell/settings-menu.js";
import { confirmDialog } from "../ui/dialog.js";
import { byId, make, metaContent, setText } from "../ui/dom.js";
import { isolate, t, watchLanguage } from "../ui/i18n.js";
import { acceptInput } from "../ui/readiness.js";
import { reportLoad, whenLoaded } from "../shell/forms/loading.js";
import { Resource } from "../net/resource.js";

const PERIODS_DAYS = [7, 14, 30, 90, 180, 365, 730];
const BUILT_IN_ACCOUNT = metaContent("zmqchat-desk"); // its name means nothing to its owner

const isAdmin = account.role === "admin";
const staff = new StaffApi(credentials);
const errorLabel = byId("problem", HTMLElement);
const content = byId("content", HTMLElement);
const agentMenu = setAriaLabel(
  make("select", "", new Option(t("read_log.everyone"), "")),
  t("read_log.person"),
);
const status = liveRegion("form-hint");
const list = make("ul", "entries");
const moreButton = button(t("read_log.more"), () => load(oldestId));
/** @type {number | undefined} */
let oldestId;
/** @type {Resource<Awaited<ReturnType<StaffApi["readLog"]>>, {agent: string, beforeId?: number}>} */
const page = new Resource(({ agent, beforeId }) => staff.readLog(agent, beforeId), showPage);

acceptInput();
activateAppHeader(account);
if (isAdmin) {
  showMenu("/settings/data");
  loadProblems(credentials);
}
watchLanguage(reloadPage);
if (isAdmin || account.auditor) await start();
else setText(errorLabel, t("read_log.forbidden"));

async function start() {
  if (isAdmin && (await loadCards(errorLabel))) content.append(makeSettingsCard());
  const filter = row(agentMenu, button(t("read_log.refresh"), load));
  content.append(
    formCard(t("read_log.entries"), filter, status, list, moreButton),
    hint(t("read_log.scope")),
  );
  moreButton.hidden = true;
  agentMenu.addEventListener("change", () => {
    list.replaceChildren();
    setText(status, "");
    moreButton.hidden = true;
    load();
  });
  await load();
  await fillAgentMenu();
}

async function fillAgentMenu() {
  const colleagues = await whenLoaded(() => staff.list());
  for (const { user, displayName, role } of colleagues) {
    const name = user === BUILT_IN_ACCOUNT ? displayName : `${displayName} (${user})`;
    if (role !== "bot") agentMenu.add(new Option(name, user));
  }
}

function makeSettingsCard() {
  const card = getCard("read_log");
  const period = menuControl(PERIODS_DAYS, (days) => formatDuration(days, "day"));
  return formCard(
    t("read_log.recording"),
    settingField(card, "enabled", t("read_log.enable"), switchControl(), {
      help: t("read_log.hint"),
    }),
    settingField(card, "days", t("read_log.period"), period, { confirm }),
  );

  /** @param {number} days */
  async function confirm(days) {
    if (days >= card.values["days"]) return true;
    const question = t("read_log.question", { period: formatDuration(days, "day") });
    return confirmDialog(question, { yes: t("data.confirm"), no: t("form.cancel") });
  }
}

/** @param {number} [beforeId] if set, append entries older than this ID; otherwise reload */
function load(beforeId) {
  const loaded = page.open({ agent: agentMenu.value, beforeId });
  reportLoad(page);
  return loaded;
}

function showPage() {
  reportLoad(page);
  if (!page.data) return;
  const { data, hasMore, displayNames, enabled, days } = page.data;
  const beforeId = page.key?.beforeId;
  page.close(); // a refresh would append these entries again
  const names = new Map(Object.entries(displayNames));
  const rows = data.map((entry) => makeEntry(entry, names));
  if (beforeId === undefined) list.replaceChildren();
  list.append(...rows);
  if (beforeId !== undefined) rows[0]?.focus();
  oldestId = data[data.length - 1]?.id;
  moreButton.hidden = !hasMore;
  const state = t(enabled ? "read_log.on" : "read_log.off", {
    period: formatDuration(days, "day"),
  });
  const notes = [isAdmin ? "" : state, list.firstChild ? "" : t("read_log.empty")];
  setText(status, notes.join(" ").trim());
}

/**
 * @param {ReadLogEntry} entry
 * @param {Map<string, string>} names the customers' display names
 */
function makeEntry({ at: timestamp, agent, displayName, kind, conversation, detail, token }, names) {
  const customer = names.get(conversation ?? "") ?? conversation ?? "";
  const name = token ? `${displayName} (API: ${token})` : displayName;
  const values = { name, customer, detail: detail ?? "" };
  const action = {
    opened: t("read_log.opened", values),
    searched: t("read_log.searched", values),
    exported: t(customer ? "read_log.downloaded" : "read_log.exported", values),
  }[kind];
  // Display names can change and are not unique, so the accounts are shown too.
  const reader = agent === BUILT_IN_ACCOUNT ? t("team.first_admin") : isolate(agent);
  const accounts = make("span", "", reader, conversation ? ` → ${isolate(conversation)}` : "");
  accounts.dir = "ltr";
  const text = make("div", "", action, hint(formatFullTime(new Date(timestamp)), " · ", accounts));
  return Object.assign(make("li", "", text), { tabIndex: -1 });
}
