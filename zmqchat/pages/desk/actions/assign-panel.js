/**
 * The "Assign to…" panel: colleagues with their workload, teams, and a note.
 *
 * @typedef {import("../../ui/listbox.js").ListOption} ListOption
 * @typedef {Omit<ListOption, "label"> & {label: string, to?: string, team?: string}} Recipient
 * @typedef {import("../../client/protocol.js").Colleague} Colleague Its field `here` is true if the
 *   colleague is available.
 */

import { t } from "../../ui/i18n.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { makeAvatar, updateAvatar } from "../../ui/avatar.js";
import { icon, make, setText } from "../../ui/dom.js";
import { Listbox } from "../../ui/listbox.js";
import { fold, makeMatcher } from "../../ui/search-text.js";
import { staffName } from "../../shell/staff-name.js";
import { ActionPanel } from "./action-panel.js";

/**
 * @param {object} options
 * @param {HTMLElement} options.anchor
 * @param {import("../../net/api.js").Api} options.api
 * @param {import("../state/team.js").Team} options.team
 * @param {import("../state/team-directory.js").TeamDirectory | null} options.directory
 * @param {string} options.conversation
 * @param {string | null} options.assignee
 * @param {import("./action-panel.js").SubmitAction} options.submit
 */
export function openAssignPanel(options) {
  const { anchor, api, team, directory, conversation, assignee, submit } = options;
  const [search, note, empty] = [make("input"), make("textarea"), make("p", "empty")];
  Object.assign(search, { placeholder: t("assign.search"), autocomplete: "off" });
  Object.assign(note, { rows: 1, placeholder: t("assign.note") });
  note.setAttribute("aria-label", t("assign.note"));
  search.setAttribute("aria-label", t("assign.search"));
  empty.setAttribute("role", "status");
  /** @type {Listbox<Recipient>} */
  const list = new Listbox({
    id: "assign-options",
    label: "assign.recipients",
    control: search,
    onPick: () => panel.send(),
    onSelect: (recipient) => {
      panel.button.disabled = recipient === null;
      const name = recipient?.team === "" ? "" : recipient?.label;
      setText(panel.button, name ? t("assign.submit_to", { name }) : t("assign.submit"));
      setText(empty, recipient ? "" : t("assign.no_match"));
    },
  });
  const noteField = make("div", "popover-field", note);
  const panel = new ActionPanel({
    id: "assign-panel",
    title: t("case.assign"),
    anchor,
    content: [make("div", "popover-field", search), list.element, empty, noteField],
    focus: search,
    getFields: () => {
      const { selected } = list;
      return selected && { act: "give", to: selected.to, team: selected.team, msg: note.value };
    },
    submit,
  });
  panel.bindDraft("assign", conversation, note);
  // A click on a name assigns at once. After a note, the button says who would get it.
  const showButton = () => (panel.button.hidden = note.value === "");
  note.addEventListener("input", showButton);
  showButton();

  /** @type {import("../../client/protocol.js").AgentWorkload[]} */
  let workload = [];
  /** @param {string} [selectedKey] */
  const render = (selectedKey) => {
    const matches = makeMatcher(search.value);
    // The workload omits accounts that were disabled after the page had loaded.
    const active = new Set(workload.map(({ user }) => user));
    const colleagues = team.others.filter(({ user }) => active.size === 0 || active.has(user));
    const hasTeams = Boolean(directory?.withDeleted.length);
    const all = listRecipients(colleagues, directory?.all ?? [], workload, hasTeams);
    for (const recipient of all) {
      if (recipient.to === assignee) recipient.detail = t("assign.current");
    }
    const hits = all.filter(({ label }) => matches(label));
    const candidates = search.value ? hits : hits.filter(({ to }) => to !== assignee);
    list.show(hits, selectedKey ?? findByPrefix(candidates, search.value)?.key);
  };
  search.addEventListener("input", () => render());
  render();
  let isPressed = false; // re-rendering during a mouse press would lose the click
  list.element.addEventListener("mousedown", () => (isPressed = true));
  Promise.all([api.get("/api/workload"), team.reload(), directory?.reload()]).then(
    ([{ data }]) => {
      workload = /** @type {typeof workload} */ (data.agents);
      if (!isPressed) render(list.selected?.key);
    },
    (error) => {
      // The panel also works without the workload counts.
      rethrowUnexpected(error);
    },
  );
  return panel;
}

/**
 * Match the start of a name, so that "Ben" selects Ben and not Ruben.
 * @param {Recipient[]} recipients
 * @param {string} query
 */
function findByPrefix(recipients, query) {
  const prefix = fold(query.trim());
  return recipients.find(({ label }) => fold(label).startsWith(prefix));
}

/**
 * List available colleagues, then teams, then colleagues who are away. The workload does not affect
 * the order, because it arrives later and must not move any row.
 * @param {Colleague[]} colleagues
 * @param {import("../../client/protocol.js").TeamInfo[]} teams
 * @param {import("../../client/protocol.js").AgentWorkload[]} workload
 * @param {boolean} hasTeams also true if only deleted teams remain
 * @returns {Recipient[]}
 */
function listRecipients(colleagues, teams, workload, hasTeams) {
  const available = colleagues.filter(({ here }) => here);
  /** @param {Colleague} colleague */
  const toRecipient = ({ user, displayName, picture, here }) => {
    const [avatar, load] = [makeAvatar(), workload.find((agent) => agent.user === user)];
    const label = staffName(displayName);
    updateAvatar(avatar, { account: user, displayName: label, picture });
    const group = t(here ? "assign.available" : "assign.away");
    const detail = load && t("assign.workload", { open: load.open, waiting: load.waiting });
    return { key: `agent ${user}`, to: user, label, group, detail, icon: avatar };
  };
  const noTeam = hasTeams ? [{ id: "", name: t("case.no_team"), members: [] }] : [];
  const teamOptions = [...teams, ...noTeam].map(({ id, name, members }) => {
    const count = available.filter(({ user }) => {
      return members.some((member) => member.user === user);
    }).length;
    const [group, detail] = [t("case.teams"), id && t("assign.team_available", { count })];
    return { key: `team ${id}`, team: id, label: name, group, detail, icon: icon("group") };
  });
  const away = colleagues.filter(({ here }) => !here);
  return [...available.map(toRecipient), ...teamOptions, ...away.map(toRecipient)];
}
