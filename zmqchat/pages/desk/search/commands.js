/**
 * The desk's commands. This table defines the palette's rows, the shortcuts and their tooltips.
 *
 * @typedef {object} Command
 * @property {"conversation" | "go" | "you"} group
 * @property {import("../../ui/i18n.js").Key | (() => string)} text
 * @property {string} icon
 * @property {string} [keys] see shortcuts.js for the keys that are free
 * @property {string} [button] id of the button that shows the keys. Unless `run` is set, the command
 *   clicks this button, and is available only if the button is neither hidden nor disabled.
 * @property {() => unknown} [run]
 * @property {() => unknown} [when] a further condition for being available
 * @property {() => string} [detail] shown after the text, in search results
 * @property {() => Command[]} [variants] commands that skip this one's panel or menu; found only by typing
 * @property {string} [argument] the part of a variant's text that names a colleague, time or label
 * @property {string} [id] distinguishes variants with the same text
 * @property {boolean} [isCommon] whether the palette lists it before anything is typed
 * @property {boolean} [startsTyping] whether it focuses a text field. Such a shortcut closes an
 *   open panel, so that the text typed next goes to the intended field and cannot reach a customer.
 *   All other shortcuts are ignored while a panel is open.
 * @property {boolean} [repeats] whether holding the key repeats it
 * @property {boolean} [opensPalette]
 *
 * @typedef {Omit<Command, "group">} Row
 */

import { handoverLink } from "../../shell/address.js";
import { staffName } from "../../shell/staff-name.js";
import { names } from "../../chat/session.js";
import { hasLeadAccess } from "../../net/account.js";
import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { currentTheme } from "../../ui/theme.js";
import { BULK_ACTIONS } from "../actions/bulk-actions.js";
import { runBulkAction } from "../actions/bulk-bar.js";
import { describeLeftChats } from "../../shell/left-chats.js";
import { draftWarning, showFailure, submitAction } from "../actions/case-actions.js";
import { DUPLICATE_COMMAND } from "../actions/duplicates.js";
import { commonTimes, isTooLate } from "../actions/time-picker.js";
import { ASSIST_COMMANDS } from "../assist/menu.js";
import {
  account,
  away,
  getLeftChats,
  chat,
  currentCase,
  directory,
  isReadOnly,
  lists,
  navigation,
  noteForm,
  panes,
  render,
  renderers,
  replies,
  search,
  suggestions,
  team,
} from "../components.js";
import { changeLabel } from "../conversation/label-picker.js";
import { canWriteMail, getSetAside } from "../mail/mail-menu.js";
import { activateShortcuts } from "../shortcuts.js";
import { labels } from "../state/label-directory.js";
import { writeMail } from "../letters/open-letter.js";
import { forwardLatest, canForward } from "../mail/other-customer.js";
import { CommandResults } from "./command-results.js";

const isOpen = () => chat.name !== null && !lists.selection.isActive;
const isAdmin = () => account?.role === "admin";
const isLead = () => account !== null && hasLeadAccess(account);

/** @type {Row[]} */
const CONVERSATION = [
  { text: "case.assign", icon: "person", keys: "Alt+O", button: "case-assign", isCommon: true, variants: listAssignments },
  {
    text: () => t(currentCase()?.snoozed ? "case.unsnooze" : "case.snooze_choose"),
    icon: "later",
    keys: "Alt+Z",
    button: "case-snooze",
    isCommon: true,
    variants: listSnoozes,
  },
  {
    text: () => t(currentCase()?.status === "done" ? "case.reopen" : "palette.done"),
    icon: "done",
    keys: "Alt+C",
    button: "case-done",
    isCommon: true,
  },
  {
    text: () => t(noteForm.mode.isOn ? "palette.answer" : "shortcuts.note"),
    icon: "note-mode",
    keys: "Alt+N",
    button: "note-mode",
    isCommon: true,
    startsTyping: true,
  },
  { text: "palette.reply", icon: "replies", keys: "/", button: "replies-open", isCommon: true },
  {
    text: "suggested.insert",
    icon: "spark",
    keys: "Alt+A",
    button: "suggested-replies",
    run: () => suggestions.chooseNext(),
    when: () => suggestions.all.length > 0,
    isCommon: true,
  },
  { text: "suggested.none", icon: "remove", button: "suggested-none" },
  ...ASSIST_COMMANDS,
  {
    text: "labels.choose",
    icon: "tag",
    keys: "Alt+L",
    button: "case-label",
    when: () => labels.isInstalled,
    isCommon: true,
    variants: listLabelChanges,
  },
  {
    text: () => t(currentCase()?.urgent ? "case.mark_not_urgent" : "case.mark_urgent"),
    icon: "flag",
    keys: "Alt+X",
    button: "case-urgent",
  },
  { text: "case.no_answer", icon: "done", button: "case-no-answer" },
  { text: "case.spam", icon: "block", keys: "Alt+Q", button: "case-spam" },
  DUPLICATE_COMMAND,
  { text: "other_customer.open", icon: "person", button: "case-other-customer" },
  { text: "case.mark_unanswered", icon: "speech", button: "case-wait" },
  {
    text: () => t(team?.isMine(currentCase()) ? "case.unassign" : "palette.take"),
    icon: "take",
    keys: "Alt+Y",
    button: "case-take",
  },
  { text: "shortcuts.write", icon: "edit", keys: "Alt+W", run: focusField, when: () => !isReadOnly, startsTyping: true },
  { text: "files.attach", icon: "attach", keys: "Alt+P", button: "attach" },
  { text: "composer.send_done", icon: "send", keys: "Alt+Enter", button: "send-done" },
  { text: "composer.send_snooze", icon: "send", button: "send-snooze" },
  { text: "composer.send_later", icon: "later", keys: "Alt+G", button: "send-later" },
  { text: "letter.forward", icon: "forward", run: forwardLatest, when: () => canForward() },
  { text: "case.copy_link", icon: "chain", button: "copy-link" },
];

/** @type {Row[]} */
const GO = [
  {
    text: "shortcuts.waiting",
    icon: "next",
    keys: "Alt+U",
    button: "case-next",
    run: () => navigation.openNextWaiting(),
    isCommon: true,
  },
  { text: "shortcuts.mine", icon: "next", keys: "Alt+M", button: "mine-tab", run: () => navigation.openOwnWaiting() },
  { text: "shortcuts.next", icon: "next", keys: "Alt+J", run: () => moveSelection(1), repeats: true },
  { text: "shortcuts.previous", icon: "back", keys: "Alt+K", run: () => moveSelection(-1), repeats: true },
  { text: "shortcuts.bell", icon: "bell", keys: "Alt+I", button: "bell", isCommon: true },
  {
    text: "palette.open",
    icon: "search",
    keys: "Control+K",
    button: "search-open",
    run: () => search.open(),
    startsTyping: true,
    opensPalette: true,
  },
  list("desk.waiting", "waiting-tab"),
  list("desk.mine", "mine-tab"),
  list("desk.all", "all-tab"),
  list("desk.online", "online-tab"),
  {
    ...list("desk.snoozed", "all-tab"),
    run: () => navigation.openList({ tab: "all", filter: { status: "snoozed" } }),
  },
  {
    ...list("people.blocked", "all-tab"),
    run: () => navigation.openList({ tab: "all", filter: { status: "blocked" } }),
  },
  list("filter.title", "filter-open"),
  { text: "bulk.select", icon: "done", run: startSelection, when: () => !isReadOnly && lists.shown.length > 0 },
  { text: "new_mail.title", icon: "email", run: () => writeMail(), when: canWriteMail, isCommon: true },
  { text: "set_aside.title", icon: "tray", detail: () => t("route.email"), run: () => getSetAside()?.open(), when: getSetAside },
  { text: "replies.edit", icon: "replies", run: () => replies.edit(), when: () => !isReadOnly },
  { text: "stats.title", icon: "chart", run: () => location.assign("/numbers"), when: isLead },
  {
    text: "handover.open",
    icon: "group",
    detail: () => t("handover.occasions"),
    run: () => location.assign("/numbers"),
    when: () => isLead() && !isReadOnly,
    variants: listHandovers,
  },
  {
    text: "settings.open",
    icon: "settings",
    run: () => location.assign("/settings"),
    when: isAdmin,
    variants: listSettingsPages,
  },
  { text: "team.title", icon: "group", run: () => location.assign("/team"), when: isLead },
  { text: "header.profile", icon: "person", run: () => location.assign("/profile"), when: () => account },
];

/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key>>} by path; "Team" is a row above */
const SETTINGS_PAGES = {
  channels: "pages.channels",
  appearance: "website.appearance",
  hours: "pages.hours",
  replies: "pages.replies",
  rules: "pages.rules",
  alerts: "pages.alerts",
  integrations: "pages.integrations",
  "integrations#assist": "pages.assist",
  "integrations#orders": "pages.orders",
  "sign-in": "pages.sign_in",
  data: "pages.data",
};

/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key>>} what a page's title doesn't reveal */
const SETTINGS_TOPICS = { channels: "palette.signature", rules: "palette.routing" };

/** @type {Row[]} */
const YOU = [
  {
    text: () => t(away?.isAway ? "palette.available" : "palette.away"),
    detail: () => (away?.isAway ? "" : describeLeftChats(getLeftChats())),
    icon: "moon",
    run: () => away?.setManually(!away.isAway),
    when: () => away,
    isCommon: true,
  },
  { text: "shortcuts.undo", icon: "undo", keys: "Alt+R", button: "case-undo" },
  theme("dark", "settings.theme_dark"),
  theme("light", "settings.theme_light"),
  theme("system", "settings.theme_system"),
  {
    text: "palette.all",
    icon: "list",
    keys: "?",
    run: () => search.palette.showCommands(),
    isCommon: true,
    opensPalette: true,
  },
];

export function activateCommands() {
  const { palette } = search;
  /** @type {Command[]} */
  const commands = [
    ...CONVERSATION.map((row) => ({ ...onConversation(row), when: () => isOpen() && (row.when?.() ?? true) })),
    ...BULK_ACTIONS.map((action) =>
      onConversation({
        ...action,
        isCommon: true,
        run: () => runBulkAction(action),
        when: () => lists.selection.isActive && action.when(),
      }),
    ),
    ...GO.map((row) => ({ ...row, group: /** @type {const} */ ("go") })),
    ...YOU.map((row) => ({ ...row, group: /** @type {const} */ ("you") })),
  ];
  const closePalette = () => palette.close();
  palette.commands = new CommandResults(commands, {
    conversation: () => chat.name,
    getName: (name) =>
      lists.selection.isActive ? t("bulk.count", { count: lists.selection.picked.size }) : names.get(name),
    closePalette,
  });
  renderers.push(activateShortcuts(commands, closePalette));
  for (const id of ["shortcuts-help", "empty-shortcuts"]) {
    byId(id, HTMLElement).addEventListener("click", () => palette.showCommands());
  }
}

/**
 * @param {Row} row
 * @returns {Command}
 */
function onConversation(row) {
  return { ...row, group: "conversation" };
}

/** @param {1 | -1} delta */
function moveSelection(delta) {
  const setAside = getSetAside();
  (setAside?.isOpen ? setAside : navigation).moveSelection(delta);
}

function startSelection() {
  const name = lists.shown.find((row) => row === chat.name) ?? lists.shown[0];
  panes.showLists();
  if (!lists.selection.isActive) lists.selection.toggle(name);
  lists.focus(name);
  render();
}

function focusField() {
  panes.showChat();
  noteForm.mode.switchTo(noteForm.mode.isOn);
}

/**
 * @param {import("../../ui/i18n.js").Key} text
 * @param {string} tab the id of the list's tab, or of the filter button
 * @returns {Row}
 */
function list(text, tab) {
  const run = () => {
    panes.showLists();
    byId(tab, HTMLElement).click();
  };
  return { text, icon: "list", detail: () => t("palette.list"), run };
}

/**
 * @param {string} value
 * @param {import("../../ui/i18n.js").Key} name
 * @returns {Row}
 */
function theme(value, name) {
  return {
    text: () => t("palette.choice", { command: t("settings.theme"), choice: t(name) }),
    icon: "moon",
    // The radio button of the personal settings must follow.
    run: () => /** @type {HTMLElement | null} */ (document.querySelector(`#themes [value=${value}]`))?.click(),
    when: () => currentTheme() !== value,
  };
}

/** @returns {Command[]} */
function listSettingsPages() {
  return Object.entries(SETTINGS_PAGES).map(([page, text]) => ({
    group: "go",
    text,
    icon: "settings",
    detail: () => t("settings.open") + (page in SETTINGS_TOPICS ? ` · ${t(SETTINGS_TOPICS[page])}` : ""),
    run: () => location.assign(`/settings/${page}`),
  }));
}

/** @returns {Command[]} */
function listHandovers() {
  return (team?.others ?? []).map(({ user, displayName }) => ({
    group: "go",
    text: "handover.open",
    argument: staffName(displayName),
    id: user,
    icon: "person",
    detail: () => staffName(displayName),
    run: () => location.assign(handoverLink(user)),
  }));
}

function listAssignments() {
  const current = currentCase();
  const colleagues = (team?.others ?? []).filter(({ user }) => user !== current?.assignee);
  const teams = (directory?.all ?? []).filter(({ id }) => id !== current?.team);
  /** @type {(name: string, recipient: {to?: string, team?: string}, state: string) => Command} */
  const assignTo = (name, recipient, state) =>
    onConversation({
      text: () => t("assign.submit_to", { name }),
      argument: name,
      id: JSON.stringify(recipient),
      icon: recipient.to ? "person" : "group",
      detail: () => draftWarning.describeOpen() || state,
      run: () => submitAction({ act: "give", ...recipient }),
    });
  return [
    ...colleagues.map(({ user, displayName, here }) =>
      assignTo(staffName(displayName), { to: user }, here ? "" : t("assign.away")),
    ),
    ...teams.map(({ id, name }) => assignTo(name, { team: id }, "")),
  ];
}

function listSnoozes() {
  const { snoozed, reminder } = currentCase() ?? {};
  return (snoozed ? [] : commonTimes().filter(({ time }) => !isTooLate(time))).map((option) =>
    onConversation({
      text: () => t("palette.choice", { command: t("snooze.title"), choice: option.key }),
      argument: option.key,
      icon: "later",
      detail: () => draftWarning.describeOpen(),
      run: () => submitAction({ act: "snooze", until: option.time?.toISOString(), msg: reminder ?? "" }),
    }),
  );
}

function listLabelChanges() {
  const [conversation, applied] = [chat.name ?? "", currentCase()?.labels ?? []];
  return labels.all.map((label) => {
    const change = applied.includes(label.id) ? "remove" : "add";
    const command = t(change === "add" ? "labels.add" : "palette.remove_label");
    return onConversation({
      text: () => t("palette.choice", { command, choice: label.name }),
      argument: label.name,
      icon: "tag",
      run: () => showFailure(changeLabel(conversation, change, label)),
    });
  });
}
