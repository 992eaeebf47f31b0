/**
 * Lists, adds and removes a team's members. Only admins can appoint or remove a lead.
 *
 * @typedef {import("./roster.js").Roster} Roster
 * @typedef {ReturnType<Roster["members"]>[number]} Member
 */

import { input } from "../shell/forms/controls.js";
import { Field } from "../shell/forms/field.js";
import { button, iconButton, liveRegion, row, setAriaLabel } from "../shell/forms/parts.js";
import { describeError } from "../net/failures.js";
import { makeAvatar, updateAvatar } from "../ui/avatar.js";
import { confirmDialog } from "../ui/dialog.js";
import { make, metaContent, setText } from "../ui/dom.js";
import { KeyedList } from "../ui/keyed-list.js";
import { t } from "../ui/i18n.js";
import { isActiveAgent } from "./roster.js";

export class MemberEditor {
  #roster;
  #team;
  #isAdmin;
  #field;
  #rows;
  #menu = setAriaLabel(make("select"), t("members.choose"));
  #warning = liveRegion("form-hint");
  /** @type {KeyedList<{user: string, displayName: string}>} */
  #candidates = new KeyedList(this.#menu, {
    getKey: ({ user }) => user,
    make: ({ user }) => new Option("", user),
    update: (option, { user, displayName }) => {
      const isBuiltIn = user === metaContent("zmqchat-desk");
      const name = isBuiltIn && displayName === user ? t("team.first_admin") : displayName;
      setText(option, user && !isBuiltIn ? `${name} (${user})` : name);
    },
  });

  /**
   * @param {Roster} roster
   * @param {string} team
   * @param {boolean} isAdmin
   */
  constructor(roster, team, isAdmin) {
    this.#roster = roster;
    this.#team = team;
    this.#isAdmin = isAdmin;
    const list = make("ul", "members");
    this.#rows = new KeyedList(list, {
      getKey: (/** @type {Member} */ { user }) => user,
      make: (member) => this.#makeRow(member),
      update: (element, member) => this.#updateRow(element, member),
    });
    const add = button(t("members.add"), () => this.#add());
    const control = make("div", "", list, this.#warning, row(this.#menu, add));
    const help = t(isAdmin ? "members.hint" : "members.lead_hint");
    this.#field = new Field(t("members.title"), control, help);
    this.element = this.#field.element;
  }

  show() {
    const members = this.#roster.members(this.#team);
    const candidates = this.#roster.colleagues.filter((colleague) => {
      const isMember = members.some(({ user }) => user === colleague.user);
      return !isMember && isActiveAgent(colleague) && colleague.role !== "bot";
    });
    const prompt = t(candidates.length > 0 ? "members.choose" : "members.all_added");
    this.#rows.show(members);
    this.#candidates.show([{ user: "", displayName: prompt }, ...candidates]);
    setText(this.#warning, members.some(isActiveAgent) ? "" : t("members.none"));
  }

  /** @param {Member} member */
  #makeRow({ user, displayName: name }) {
    const leadCheckbox = setAriaLabel(input({ type: "checkbox" }), t("members.is_lead", { name }));
    leadCheckbox.addEventListener("change", () =>
      this.#save({ user, member: true, lead: leadCheckbox.checked }),
    );
    const leadLabel = make("label", "choice", leadCheckbox, make("span", "", t("members.lead")));
    const remove = iconButton("remove", t("members.remove", { name }), () => {
      return this.#remove(user, name);
    });
    return make("li", "", makeAvatar(), make("bdi"), make("span", "form-hint"), leadLabel, remove);
  }

  /**
   * @param {HTMLElement} element
   * @param {Member} member
   */
  #updateRow(element, member) {
    const { user, displayName, picture, disabled, lead } = member;
    const [avatar, name, state, leadLabel, remove] = /** @type {HTMLElement[]} */ ([
      ...element.children,
    ]);
    const isProtected = lead && !this.#isAdmin;
    updateAvatar(avatar, { account: user, displayName, picture });
    setText(name, displayName);
    if (isActiveAgent(member)) setText(state, isProtected ? t("members.lead") : "");
    else setText(state, t(disabled ? "team.disabled" : "roles.auditor"));
    /** @type {HTMLInputElement} */ (leadLabel.firstChild).checked = lead;
    leadLabel.hidden = !this.#isAdmin || !isActiveAgent(member);
    remove.hidden = isProtected;
  }

  async #add() {
    this.#menu.focus();
    if (this.#menu.value) await this.#save({ user: this.#menu.value, member: true });
  }

  /**
   * @param {string} user
   * @param {string} name
   */
  async #remove(user, name) {
    const unstaffedTeam = this.#roster
      .teamsLeftUnstaffedWithout(user)
      .find(({ id }) => id === this.#team);
    if (unstaffedTeam) {
      const question = t("members.last", { name, teams: unstaffedTeam.name });
      const answers = { yes: t("members.remove", { name }), no: t("form.cancel") };
      if (!(await confirmDialog(question, answers))) return;
    }
    this.#menu.focus();
    await this.#save({ user, member: false });
  }

  /** @param {import("../net/staff.js").MembershipChange} change */
  async #save(change) {
    this.#field.clear();
    try {
      await this.#roster.setMember(this.#team, change);
      this.#field.showSaved();
    } catch (error) {
      this.show();
      this.#field.showError(describeError(error));
    }
  }
}
