/**
 * The team page, where admins list, invite, edit and disable agents. Team leads manage their own
 * teams here, and auditors can view the list.
 *
 * @typedef {import("../net/staff.js").Colleague} Colleague
 * @typedef {import("../net/staff.js").SignInLink} SignInLink
 */

import { goToSignIn, hasLeadAccess } from "../net/account.js";
import { requireSignIn, staySignedIn } from "../shell/agent.js";
import { formatFullTime } from "../shell/relative-time.js";
import { IS_LOCALHOST } from "../shell/forms/local-address.js";
import { Credentials } from "../client/credentials.js";
import { OutcomeUnknown } from "../net/changes.js";
import { describeError } from "../net/failures.js";
import { Refused } from "../client/rest.js";
import { StaffApi } from "../net/staff.js";
import { showLedTeams } from "./led-teams.js";
import { Roster } from "./roster.js";
import { makeAvatar, updateAvatar } from "../ui/avatar.js";
import { copyText } from "../ui/browser/clipboard.js";
import { byId, icon, make, metaContent, setText } from "../ui/dom.js";
import { KeyedList } from "../ui/keyed-list.js";
import { Menu } from "../ui/menu.js";
import { confirmDialog } from "../ui/dialog.js";
import { activateAppHeader } from "../shell/app-header.js";
import { loadProblems, showMenu } from "../shell/settings-menu.js";
import { currentLanguage, formatList, t, watchLanguage } from "../ui/i18n.js";
import { acceptInput, whileSaving } from "../ui/readiness.js";
import { refuseIfStale } from "../shell/forms/stale.js";
import { openHandover } from "../shell/handover.js";

const POLL_MS = 5000;
const BUILT_IN_ACCOUNT = metaContent("zmqchat-desk"); // its name means nothing to its owner

const errorLabel = byId("problem", HTMLElement);
const resultLabel = byId("done", HTMLElement);
const dialog = byId("colleague", HTMLDialogElement);
const fields = {
  user: byId("account", HTMLInputElement),
  displayName: byId("display-name", HTMLInputElement),
  email: byId("email", HTMLInputElement),
  role: byId("role", HTMLSelectElement),
};
const saveButton = byId("save", HTMLButtonElement);
const rowOptions = {
  getKey: (/** @type {Colleague} */ { user }) => user,
  make: makeRow,
  update: updateRow,
};
const activeList = new KeyedList(byId("working", HTMLElement), rowOptions);
const disabledList = new KeyedList(byId("disabled-list", HTMLElement), rowOptions);
let rowCount = 0;
/** @type {Colleague | null} the colleague being edited, null for a new one */
let editTarget = null;
/** @type {Record<string, unknown>} the stored values that the admin knows of */
let seenValues = {};
let suggestedAccount = "";

const account = await requireSignIn();
acceptInput();
activateAppHeader(account);
const credentials = new Credentials(true);
credentials.useCookie(account.xsrf);
const staff = new StaffApi(credentials);
const roster = new Roster(staff);
const isAdmin = account.role === "admin";
if (isAdmin) {
  showMenu("/team", "/team");
  loadProblems(credentials);
}
if (hasLeadAccess(account)) await start();
else byId("refused", HTMLElement).hidden = false;

async function start() {
  staySignedIn(account, credentials);
  byId("invite", HTMLButtonElement).addEventListener("click", () => edit(null));
  byId("cancel", HTMLButtonElement).addEventListener("click", () => dialog.close());
  byId("colleague-form", HTMLFormElement).addEventListener("submit", onSubmit);
  byId("copy", HTMLButtonElement).addEventListener("click", copyLink);
  byId("link-local", HTMLElement).hidden = !IS_LOCALHOST;
  fields.displayName.addEventListener("input", suggestAccount);
  byId("team", HTMLElement).classList.toggle("read-only", !isAdmin);
  byId("read-log", HTMLElement).hidden = !account.auditor;
  if (!isAdmin && !account.auditor) {
    showLedTeams(byId("led-teams", HTMLElement), roster, account.user);
  }
  roster.watch(render);
  watchLanguage(render);
  roster.watch(() => (byId("team", HTMLElement).hidden = false));
  await roster.load();
  setInterval(() => document.hidden || roster.load(), POLL_MS); // refreshes presence
}

function render() {
  const { colleagues, isRestricted } = roster;
  byId("restricted", HTMLElement).hidden = !isRestricted;
  const disabledMembers = colleagues.filter((member) => member.disabled);
  activeList.show(colleagues.filter((member) => !member.disabled));
  disabledList.show(disabledMembers);
  byId("disabled", HTMLElement).hidden = disabledMembers.length === 0;
}

/** @param {Colleague} colleague */
function makeRow({ user }) {
  const name = make("bdi", "name");
  name.id = `name-${++rowCount}`; // account names may contain spaces
  const more = make("button", "quiet more", icon("dots"));
  more.id = `more-${rowCount}`;
  more.setAttribute("aria-describedby", name.id);
  const actions = { edit, link: createLink, reset: resetFactors, work: handOver, switch: toggleDisabled };
  const items = Object.entries(actions).map(([className, action]) => {
    const item = make("button", className);
    item.addEventListener("click", () => action(findColleague(user)));
    return item;
  });
  const profile = Object.assign(make("a", "profile"), { href: "/profile" });
  const menu = new Menu(more, make("div", "", ...items, profile));
  const details = make("p", "details", make("bdi", "account"), make("span", "memberships"));
  const notes = [make("p", "shared-address"), make("p", "unconfirmed-address")];
  const identity = make("div", "", make("p", "", name), details, ...notes);
  const standing = make("div", "standing", make("p", "role"), make("p", "state"));
  return make("li", "colleague", makeAvatar(), identity, standing, more, menu.element);
}

/** @param {Colleague} colleague */
function getName({ displayName }) {
  return displayName === BUILT_IN_ACCOUNT ? t("team.first_admin") : displayName;
}

/**
 * @param {HTMLElement} row
 * @param {Colleague} colleague
 */
function updateRow(row, colleague) {
  const { user, picture, role, hasSecondFactor, presence, imported } = colleague;
  const displayName = getName(colleague);
  const isDisabled = colleague.disabled;
  const isSelf = user === account.user;
  const findElement = (/** @type {string} */ name) => {
    return /** @type {HTMLElement} */ (row.querySelector(`.${name}`));
  };
  const presenceTexts = { here: t("away.off"), away: t("away.on"), gone: t("team.offline") };
  row.dataset.presence = presence;
  updateAvatar(findElement("avatar"), { account: user, displayName, picture });
  setText(findElement("name"), displayName);
  const signInName = user === BUILT_IN_ACCOUNT ? (colleague.email ?? "") : user;
  setText(findElement("account"), isSelf ? t("team.you", { name: signInName }) : signInName);
  setText(findElement("role"), t(colleague.auditor ? "roles.auditor" : `team.${role}`));
  setText(findElement("memberships"), describeTeams(colleague));
  const isShared = sharesAddress(colleague);
  setText(findElement("shared-address"), isShared ? t("team.shared_address") : "");
  findElement("shared-address").hidden = !isShared;
  const { email, emailConfirmed } = colleague;
  const isUnconfirmed = Boolean(email) && !emailConfirmed && !isDisabled && role !== "bot";
  setText(findElement("unconfirmed-address"), isUnconfirmed ? t("own_address.unconfirmed", { email }) : "");
  findElement("unconfirmed-address").hidden = !isUnconfirmed;
  // An agent who has no desk page open counts as offline ("gone"). Hide that on the user's own row.
  const isSelfOffline = isSelf && presence === "gone";
  const state = isInvited(colleague) ? t("team.invited") : presenceTexts[presence];
  setText(findElement("state"), imported ? t("team.imported") : state);
  findElement("more").setAttribute("aria-label", t("case.more"));
  setText(findElement("edit"), t(imported ? "team.invite_imported" : "message.edit"));
  setText(findElement("link"), t("team.link"));
  setText(findElement("reset"), t("factor.reset"));
  setText(findElement("work"), t("handover.open"));
  setText(findElement("switch"), t(isDisabled ? "team.enable" : "team.disable"));
  setText(findElement("profile"), t("header.profile"));
  findElement("profile").hidden = !isSelf;
  findElement("state").hidden = (isDisabled && !imported) || isSelfOffline;
  findElement("edit").hidden = (isDisabled && !imported) || isSelf;
  findElement("link").hidden = isDisabled || isSelf || role === "bot";
  findElement("reset").hidden = isSelf || !hasSecondFactor;
  findElement("work").hidden = isDisabled || isSelf || colleague.auditor || role === "bot";
  findElement("switch").hidden = isSelf;
}

/**
 * Whether signing in by address fails for this colleague. The built-in account takes precedence.
 * @param {Colleague} colleague
 */
function sharesAddress({ user, email }) {
  const holders = roster.colleagues.filter((other) => {
    return !other.disabled && other.role !== "bot" && other.email?.toLowerCase() === email?.toLowerCase();
  });
  const isHolder = holders.some((other) => other.user === user);
  return Boolean(email) && user !== BUILT_IN_ACCOUNT && isHolder && holders.length > 1;
}

/** @param {Colleague} colleague */
function describeTeams({ user, role, auditor }) {
  if (roster.teams.length === 0) return "";
  if (role === "bot" || auditor) return t("roles.sees_all");
  const names = roster.teams.flatMap(({ name, members }) => {
    const member = members.find((other) => other.user === user);
    return member ? [member.lead ? t("roles.leads", { name }) : name] : [];
  });
  return formatList(names) || t("routing.no_team");
}

/**
 * Return a warning if this user is the last active member of a restricted team, or else "".
 * @param {string} user
 */
function getLastMemberWarning(user) {
  const teams = formatList(roster.teamsLeftUnstaffedWithout(user).map(({ name }) => name));
  return teams && t("members.last", { name: getName(findColleague(user)), teams });
}

/** @param {string} user */
function findColleague(user) {
  return /** @type {Colleague} */ (roster.colleagues.find((member) => member.user === user));
}

/** @param {Colleague | null} colleague null for a new one; an imported one is invited too */
function edit(colleague) {
  editTarget = colleague;
  seenValues = { ...colleague };
  fields.user.value = colleague?.user ?? "";
  fields.displayName.value = colleague?.displayName ?? "";
  fields.email.value = colleague?.email ?? "";
  fields.role.value = colleague?.auditor ? "auditor" : (colleague?.role ?? "agent");
  fields.user.readOnly = colleague !== null;
  // To prevent a lockout, admins cannot change the role of the desk account.
  const isDeskAccount = fields.user.value === BUILT_IN_ACCOUNT;
  dialog.classList.toggle("built-in", isDeskAccount);
  fields.role.disabled = isDeskAccount || colleague?.role === "bot";
  setText(byId("colleague-title", HTMLElement), colleague ? getName(colleague) : t("team.invite"));
  setText(saveButton, t(colleague && !colleague.imported ? "replies.save" : "team.create_link"));
  setText(byId("colleague-problem", HTMLElement), "");
  dialog.showModal();
}

/** Suggest an unused account name based on the first name, unless the admin has typed one. */
function suggestAccount() {
  if (editTarget || !["", suggestedAccount].includes(fields.user.value)) return;
  const name = fields.displayName.value.toLowerCase().match(/[\p{L}\p{M}\d]+/u)?.[0] ?? "";
  const usedNames = new Set(roster.colleagues.map(({ user }) => user.toLowerCase()));
  suggestedAccount = name;
  for (let number = 2; usedNames.has(suggestedAccount); number++) suggestedAccount = name + number;
  fields.user.value = suggestedAccount;
}

/** @param {SubmitEvent} event */
async function onSubmit(event) {
  event.preventDefault();
  const auditor = fields.role.value === "auditor";
  const warning = editTarget && auditor && getLastMemberWarning(editTarget.user);
  const answers = { yes: t("replies.save"), no: t("message.cancel") };
  if (warning && !(await confirmDialog(warning, answers))) return;
  const values = {
    user: fields.user.value.normalize("NFC").trim(),
    displayName: fields.displayName.value.normalize("NFC").trim(),
    email: fields.email.value.trim(),
    role: auditor ? "agent" : fields.role.value,
    auditor,
    imported: editTarget?.imported,
  };
  const save = () =>
    editTarget && !values.imported ? saveChanges(editTarget, values) : invite(values);
  const link = await whileSaving(dialog, () => attempt(save, byId("colleague-problem", HTMLElement)));
  if (link === undefined) return;
  dialog.close();
  if (link) showLink(link, values.displayName || link.user);
  await roster.load();
}

/**
 * If a response was lost, the list shows whether the account was added.
 * @param {Parameters<StaffApi["invite"]>[0]} values
 */
async function invite(values) {
  try {
    return await staff.invite(values, currentLanguage());
  } catch (error) {
    const isTaken = error instanceof Refused && error.code === "name_in_use";
    if (!isTaken && !(error instanceof OutcomeUnknown)) throw error;
    setText(byId("colleague-problem", HTMLElement), describeError(error));
    await roster.load();
    const invited = roster.colleagues.find((colleague) => isInvitedAs(colleague, values));
    if (!invited) throw error;
    dialog.close();
    offerNewLink(invited);
    return null;
  }
}

/**
 * @param {Colleague} colleague
 * @param {Parameters<StaffApi["invite"]>[0]} values
 */
function isInvitedAs(colleague, { user, displayName, role, auditor }) {
  const isSamePerson = colleague.user === user && colleague.displayName === (displayName || user);
  const hasSameRights = colleague.role === role && colleague.auditor === auditor;
  return isSamePerson && hasSameRights && !colleague.disabled && !canSignIn(colleague);
}

/** @param {Colleague} colleague */
function isInvited(colleague) {
  const { user, role, presence } = colleague;
  return !canSignIn(colleague) && role !== "bot" && user !== BUILT_IN_ACCOUNT && presence === "gone";
}

/** @param {Colleague} colleague */
function canSignIn({ hasPassword, hasSecondFactor, sso }) {
  return hasPassword || hasSecondFactor || sso;
}

/** @param {Colleague} colleague */
async function offerNewLink({ user, displayName }) {
  const question = t("team.link_lost", { name: displayName });
  const answers = { yes: t("team.link"), no: t("message.cancel") };
  if (await confirmDialog(question, answers)) await createLink(findColleague(user));
}

/**
 * @param {Colleague} colleague
 * @param {import("../net/staff.js").AccountDetails} values
 */
async function saveChanges({ user, displayName, email, role, auditor }, values) {
  const changes = {
    displayName: values.displayName === displayName ? undefined : values.displayName,
    email: values.email === email ? undefined : values.email,
    role: values.role === role ? undefined : values.role,
    auditor: values.auditor === auditor ? undefined : values.auditor,
  };
  const stored = (await staff.list()).find((colleague) => colleague.user === user);
  refuseIfStale(changes, seenValues, stored);
  const changed = await staff.update(user, changes);
  // The invitation that went to the former address has ended.
  const needsLink = changes.email && !changed.disabled && isInvited(changed);
  return needsLink ? staff.createLink(user, currentLanguage()) : null;
}

/** @param {Colleague} colleague */
async function createLink(colleague) {
  const { user, hasPassword, hasSecondFactor, sso } = colleague;
  const displayName = getName(colleague);
  const removal = t("team.link_removes");
  const question = [t("team.link_question", { name: displayName }), removal].join(" ");
  const answers = { yes: t("team.create_link"), no: t("message.cancel") };
  const unlinkQuestion = [t("sso.unlink_question", { name: displayName }), removal].join(" ");
  if (sso && !(await confirmDialog(unlinkQuestion, answers))) return;
  const hasLocalSignIn = hasPassword || (hasSecondFactor && !sso);
  if (hasLocalSignIn && !(await confirmDialog(question, answers))) return;
  // It is not e-mailed: the admin may be replacing an invitation that has reached a stranger.
  const link = await attempt(() => staff.createLink(user));
  if (link === undefined) return;
  showLink(link, displayName);
  await roster.load();
}

/** @param {Colleague} colleague */
async function resetFactors(colleague) {
  const [user, name] = [colleague.user, getName(colleague)];
  const answers = { yes: t("factor.reset"), no: t("message.cancel") };
  if (!(await confirmDialog(t("factor.reset_question", { name }), answers))) return;
  await attempt(async () => {
    await staff.resetFactors(user);
    setText(resultLabel, t("factor.is_reset", { name }));
    await roster.load();
    (activeList.child(user) ?? disabledList.child(user))?.querySelector("button")?.focus();
  });
}

/** @param {Colleague} colleague */
async function handOver(colleague) {
  const result = await openHandover({ assignee: colleague.user, name: getName(colleague) });
  setText(resultLabel, result ?? "");
  if (result) resultLabel.scrollIntoView({ block: "nearest" });
}

/** @param {Colleague} colleague */
async function toggleDisabled(colleague) {
  const { user, disabled: isDisabled } = colleague;
  const displayName = getName(colleague);
  const effects = [t("team.disable_question", { name: displayName }), getLastMemberWarning(user)];
  const options = { assignee: user, name: displayName, disableQuestion: effects.join("\n\n").trim() };
  // The handover comes first, since disabling unassigns the conversations.
  const handover = isDisabled ? "" : await openHandover(options);
  if (handover === null) return;
  const isChanged = await attempt(() => staff.update(user, { disabled: !isDisabled }));
  const change = isChanged ? t(isDisabled ? "team.is_enabled" : "team.is_disabled", { name: displayName }) : "";
  setText(resultLabel, `${change} ${handover}`.trim());
  if (!isChanged) return;
  await roster.load();
  const row = (isDisabled ? activeList : disabledList).child(user);
  row?.querySelector("button")?.focus();
}

/**
 * @param {SignInLink} signInLink
 * @param {string} name
 */
function showLink({ link, expiresAt, emailedTo, emailProblem }, name) {
  const address = byId("link-address", HTMLInputElement);
  setText(byId("link-title", HTMLElement), t("team.link_title", { name }));
  const time = formatFullTime(new Date(expiresAt));
  const hint = emailedTo
    ? t("team.link_emailed", { email: emailedTo, time })
    : t("team.link_hint", { name, time });
  setText(byId("link-hint", HTMLElement), hint);
  const problemLabel = byId("link-problem", HTMLElement);
  problemLabel.hidden = !emailProblem;
  setText(problemLabel, emailProblem ? t("team.link_not_emailed", { problem: emailProblem }) : "");
  setText(byId("copied", HTMLElement), "");
  address.value = `${location.origin}/sign-in#link=${link}`;
  byId("link", HTMLDialogElement).showModal();
  address.select();
}

function copyLink() {
  const address = byId("link-address", HTMLInputElement);
  // An input has no children that could be selected.
  const isCopied = copyText(byId("link-hint", HTMLElement), address.value);
  address.select();
  setText(byId("copied", HTMLElement), isCopied ? t("look.copied") : "");
}

/**
 * Run an action and show its error, if any.
 * @template T
 * @param {() => Promise<T>} action
 * @param {HTMLElement} output the element that displays the error
 * @returns {Promise<T | undefined>}
 */
async function attempt(action, output = errorLabel) {
  setText(output, "");
  setText(resultLabel, "");
  try {
    return await action();
  } catch (error) {
    handleError(error, output);
    return undefined;
  }
}

/**
 * @param {unknown} error
 * @param {HTMLElement} output
 */
function handleError(error, output = errorLabel) {
  if (error instanceof Refused && error.code === "unauthenticated") goToSignIn();
  setText(output, describeError(error));
}
