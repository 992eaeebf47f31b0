/** Entry point of the agent desk: wires its components to each other and to server events. */

import { currentAccount, goToSignIn } from "./net/account.js";
import { onDisabled, requireSignIn, staySignedIn } from "./desk/agent.js";
import { watchTime } from "./desk/relative-time.js";
import { AwayStatus } from "./desk/away.js";
import { ChangeSync } from "./desk/changes.js";
import { Checklist } from "./desk/checklist.js";
import { ClosedStrip } from "./desk/closed-strip.js";
import { deskPath } from "./desk/address.js";
import { activateDevice } from "./desk/device.js";
import { closeHandledNotifications } from "./desk/handled-notifications.js";
import { CustomerDetails } from "./desk/customer-details.js";
import { CustomerPanel } from "./desk/customer-panel.js";
import { byId, coalesce, setText } from "./ui/dom.js";
import { CaseBar } from "./desk/case-bar.js";
import { showEmptyPane } from "./desk/empty-pane.js";
import { CaseEntries, entryText } from "./desk/entries.js";
import { Inbox } from "./desk/inbox.js";
import { Lists } from "./desk/lists.js";
import { LookingReporter } from "./desk/looking.js";
import { Mentions, showMention } from "./desk/mentions.js";
import { Navigation } from "./desk/navigation.js";
import { MessageAlerts } from "./ui/notices.js";
import { Panes } from "./desk/panes.js";
import { Presence } from "./desk/presence.js";
import { KEY } from "./net/protocol.js";
import { Refused, Unreachable } from "./net/rest.js";
import { ErasureHandler } from "./desk/removal.js";
import { ReplyPicker } from "./desk/replies.js";
import { Roster } from "./desk/roster.js";
import { Search } from "./desk/search.js";
import { accounts, api, credentials, desk, names, startSession } from "./chat/session.js";
import { activateAppHeader, showForRole } from "./ui/app-header.js";
import { SetupStatus } from "./ui/setup-status.js";
import { activateShortcuts } from "./desk/shortcuts.js";
import { recordActivity } from "./ui/visibility.js";
import { activateTabs } from "./desk/tabs.js";
import { NoteForm } from "./desk/note-form.js";
import { Team } from "./desk/team.js";
import { TeamDirectory } from "./desk/team-directory.js";
import { TypingTracker, TypingReporter } from "./chat/typing.js";
import { typingText } from "./chat/typing-text.js";
import { t, watchLanguage } from "./i18n.js";

activateTabs(byId("tabs", HTMLElement));

const render = coalesce(renderNow);
const account = accounts ? await requireSignIn() : null;
if (account) credentials.useCookie(account.xsrf);
const isReadOnly = account?.auditor ?? false;
byId("desk", HTMLElement).classList.toggle("read-only", isReadOnly);

const log = byId("log", HTMLElement);
const roster = new Roster();
/** @type {Set<string>} accounts whose display names were requested */
const requestedNames = new Set();
const presence = new Presence((node) => api.listOnline(node), names, render);
const inbox = new Inbox(api, roster, names, render, (removed) => removal.removeFromLists(removed));
const typingTracker = new TypingTracker(account?.user ?? desk, render);
const customer = new CustomerPanel(api, { roster, presence, names, typingTracker }, render);
const details = new CustomerDetails(api, render, onCase);
const away = account && !isReadOnly ? new AwayStatus(api, account.user) : null;
const looking = new LookingReporter((event) => connection.send(event));
const setup = account ? new SetupStatus(credentials, new Checklist(account)) : null;
const team = account ? new Team(account.user, names, () => api.listTeam(), render) : null;
const directory = account ? new TeamDirectory(account.user, api, renderWithThread) : null;
const mentions =
  account && team
    ? new Mentions(api, account, {
        colleagues: () => team.others,
        shown: () => (log.clientHeight > 0 ? chat.name : null),
        onChanged: render,
      })
    : null;
const caseBar = new CaseBar(api, team, directory, onCase);
/** @type {import("./desk/entries.js").NameLookup} */
const getName = {
  agent: (user) => team?.getName(user) ?? user,
  team: (id) => directory?.getName(id) || id,
};
const entries = new CaseEntries(
  api,
  getName,
  renderWithThread,
  (name) => removal.closeHidden(name),
);
new ReplyPicker(api, byId("text", HTMLTextAreaElement), {
  put: (text) => chat.composer.replaceText(text),
  names: () => {
    const customer = chat.name ?? "";
    const name = accounts && !names.has(customer) ? "" : names.get(customer);
    return { name, agent: account?.displayName ?? desk };
  },
  customer: () => ({ message: chat.lastReceivedText, language: details.language }),
});
const noteForm = new NoteForm(account?.user ?? desk, api, () => team?.others ?? [], onCase);
const lists = new Lists(
  { roster, presence, names, typingTracker, team, directory, mentions },
  {
    desk,
    isReadOnly,
    hasDraft: (name) =>
      (name !== chat.name && chat.hasDraft(name)) || noteForm.hasDraft(name),
    onSelect: (name, byPointer) => navigation.open(name, byPointer),
    onMore: () => reportErrors(inbox.loadMore()),
    onChanged: render,
  },
);
const buttons = {
  back: byId("back", HTMLButtonElement),
  details: byId("details", HTMLButtonElement),
  close: byId("close-details", HTMLButtonElement),
  next: byId("case-next", HTMLButtonElement),
};
const panes = new Panes(byId("desk", HTMLElement), buttons, {
  focusList: () => lists.focus(),
  onChanged: () => typingReporter.report(),
});
const search = new Search({
  api,
  names,
  onJump: (name, seq) => navigation.jump(name, seq),
  findByName: lists.findByName.bind(lists),
});
const alerts = new MessageAlerts({
  isIncoming: ({ sender }) => sender !== desk && !isReadOnly,
  isOpen: (conversation) => conversation === chat.name && log.clientHeight > 0,
  getAuthor: ({ sender }) => team?.getName(names.get(sender)) ?? names.get(sender),
  onOpen: (name) => navigation.open(name),
  getUrl: deskPath,
});
const closedStrip = new ClosedStrip(api, (name) => navigation.goTo(name));
activateShortcuts({
  next: () => navigation.moveSelection(1),
  previous: () => navigation.moveSelection(-1),
  waiting: () => navigation.openNextWaiting(),
  take: () => isReadOnly || caseBar.takeOrRelease(),
  done: () => isReadOnly || caseBar.closeOrReopen(),
  note: () => {
    if (chat.name === null) return;
    panes.showCustomer();
    noteForm.focus();
  },
  search: () => {
    panes.showLists();
    search.focus();
  },
});
const changes = new ChangeSync({
  send: (event) => connection.send(event),
  onHeads: (heads) => {
    for (const head of heads) roster.onHeadChange(head);
    catchUp(heads.map(({ conversation }) => conversation));
    render();
  },
  onReload: () => reportErrors(inbox.reload()),
});

names.watch(render);
watchLanguage(render);
watchTime(render);
for (const type of ["focus", "blur"]) addEventListener(type, render);

const { chat, connection, onRefused } = startSession(account?.user ?? desk, {
  agent: account?.displayName ?? desk,
  handlers: {
    [KEY.WELCOME]: ({ data }) => {
      alerts.connected(data.time);
      reportErrors(presence.follow(data.nodes[0]));
      changes.connected(data.time);
      typingReporter.connected();
      away?.connected();
      looking.connected(data);
      setup?.refresh();
      mentions?.connected();
      reportErrors(directory?.reload());
      reportErrors(entries.open(chat.name)); // entries may have been missed
      if (chat.name !== null) reportErrors(details.onProfileChanged(chat.name));
    },
    [KEY.OPEN]: (event) => reportErrors(presence.onChange(event)),
    [KEY.CLOSE]: (event) => reportErrors(presence.onChange(event)),
    [KEY.MESSAGE]: ({ data }) => {
      roster.onMessage(data);
      typingTracker.onMessage(data);
      alerts.onMessage(data);
      catchUp([data.conversation]);
      render();
    },
    [KEY.CASE]: ({ data }) => {
      roster.unhide(data.conversation);
      onCase(data);
    },
    [KEY.HIDDEN]: ({ data }) => {
      if (data.conversation === null) reportErrors(onAccessChanged());
      else removal.onHidden(data.conversation);
    },
    [KEY.CUSTOMER]: ({ data }) => {
      names.update({ [data.conversation]: data.displayName });
      reportErrors(details.onProfileChanged(data.conversation));
    },
    [KEY.TEAM]: ({ data }) => {
      away?.onTeamEvent(data.here);
      if (team) reportErrors(team.onTeamEvent(data.here, data.gone).then(() => mentions?.update()));
    },
    [KEY.TYPING]: ({ data }) => typingTracker.onTyping(data),
    [KEY.READ]: ({ data }) => {
      if (data.reader === desk) markReadByDesk(data.conversation, data.seq);
    },
    [KEY.RESUME]: ({ data }) => {
      if (data.heads) changes.onResponse(data);
    },
    [KEY.ERASED]: ({ data }) => {
      if (data.conversation === null) reportErrors(removal.onUnknownErased());
      else removal.onErased(data.conversation);
    },
  },
  extraRows: () => entries.extraRows,
  onErased: (conversation) => removal.onErased(conversation),
  onNotFound: (conversation) => removal.closeHidden(conversation),
  beforeSend: (event) => (isReadOnly && event.key === KEY.READ ? null : event),
  onRead: markReadByDesk,
  onDisconnected: () => {
    changes.disconnected();
    away?.disconnected();
  },
  onEnded: (closeKind) => {
    if (account && closeKind === "banned") onDisabled(account.user);
  },
  onSignIn: account ? () => goToSignIn() : undefined,
});

const typingReporter = new TypingReporter({
  send: (event) => connection.send(event),
  field: byId("text", HTMLTextAreaElement),
  isViewing: () => document.hasFocus() && log.clientHeight > 0,
});
/** @type {Navigation} */
const navigation = new Navigation({ chat, lists, panes, search, select });
/** @type {ErasureHandler} */
const removal = new ErasureHandler(
  { caseBar, chat, inbox, lists, mentions, names, noteForm, presence, roster, search },
  { close: closeConversation, onChanged: render },
);

activateAppHeader(account, { chat, connection, waiting: () => lists.myWaitingCount });
if (account) staySignedIn(account, credentials);
activateDevice(account);
panes.followHistory((name) => {
  if (name === chat.name) return;
  if (name === null) closeConversation();
  else openConversation(name);
});

/**
 * Load missing display names and latest messages, which only the conversation list provides.
 * @param {string[]} conversations the conversations named in an event
 */
function catchUp(conversations) {
  const nameless = accounts ? conversations.filter((name) => !names.has(name)) : [];
  const missing = nameless.filter((name) => !requestedNames.has(name)); // request only once
  for (const name of missing) requestedNames.add(name);
  if (missing.length > 0 || roster.hasGaps) reportErrors(inbox.catchUp());
}

/** @param {import("./net/protocol.js").CaseChange} change */
function onCase(change) {
  const { conversation, entry } = change;
  const count = roster.summary(conversation).case?.entries ?? Infinity;
  if (mentions && change.case.entries > count + (entry ? 1 : 0)) reportErrors(mentions.reload());
  roster.onCaseChange(change);
  reportErrors(entries.onCaseChange(change));
  if (entry?.kind === "block" || entry?.kind === "unblock") {
    reportErrors(details.onProfileChanged(conversation));
  }
  catchUp([conversation]);
  reportErrors(directory?.reloadIfUnknown(change.case.team));
  const isAutoAssigned = entry?.reason && entry.to === account?.user;
  if (entry && (isAutoAssigned || mentions?.add(conversation, entry))) {
    onMention(conversation, entry);
  }
  render();
}

/**
 * @param {string} conversation
 * @param {import("./net/protocol.js").CaseEntry} entry an entry addressed to this agent
 */
function onMention(conversation, entry) {
  const msg = entry.msg || entryText(entry, getName);
  alerts.onMention(conversation, { ...entry, msg });
  showMention(entry, names.get(conversation), () => navigation.goTo(conversation));
}

/** Reload everything that depends on the agent's teams and role. */
async function onAccessChanged() {
  search.close();
  const loads = [inbox.reload(), presence.reload(), directory?.reload(), mentions?.reload()];
  for (const load of [...loads, entries.open(chat.name)]) reportErrors(load);
  const current = await currentAccount();
  if (Boolean(current.auditor) === isReadOnly) showForRole(current);
  else location.reload();
}

/**
 * @param {string} conversation
 * @param {number} seq
 */
function markReadByDesk(conversation, seq) {
  roster.markReadByDesk(conversation, seq);
  render();
}

/**
 * @param {string} name
 * @param {number} [from] seq of the message to begin with
 */
function select(name, from = 0) {
  recordActivity();
  mentions?.open(name);
  if (name !== chat.name) openConversation(name, from);
}

/**
 * @param {string} name
 * @param {number} [from] seq of the message to begin with
 */
function openConversation(name, from) {
  panes.saveConversation(name);
  chat.open(name, from);
  chat.composer.setVisible(!isReadOnly);
  typingReporter.open(name);
  noteForm.open(name);
  reportErrors(entries.open(name));
  reportErrors(details.open(name));
  reportErrors(directory?.reloadIfStale());
  render();
}

function closeConversation() {
  panes.saveConversation(null);
  chat.composer.setVisible(false);
  panes.showLists();
  typingReporter.open(null);
  chat.close();
  render();
}

function renderWithThread() {
  chat.extraRowsChanged();
  render();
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

/** @param {Promise<void> | undefined} request */
async function reportErrors(request) {
  try {
    await request;
  } catch (error) {
    if (error instanceof Refused) onRefused(error);
    else if (!(error instanceof Unreachable)) throw error; // Unreachable was already retried
  }
}
