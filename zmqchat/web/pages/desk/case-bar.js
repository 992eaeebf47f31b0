/**
 * The bar above the open conversation: its team, its assignee and the case actions.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").Case} Case
 * @typedef {import("../net/protocol.js").CaseChange} CaseChange
 * @typedef {import("./team.js").Team} Team
 */

import { byId, make, setText } from "../ui/dom.js";
import { describeError } from "../net/failures.js";
import { Refused, Unreachable } from "../net/rest.js";
import { showError } from "../ui/toasts.js";
import { t } from "../i18n.js";

const TEAM_PREFIX = " "; // marks team options; an account name cannot begin with a space

export class CaseBar {
  #api;
  #team;
  #directory;
  #changed;
  #assignee = byId("case-whose", HTMLElement);
  #take = byId("case-take", HTMLButtonElement);
  #give = byId("case-give", HTMLSelectElement);
  #wait = byId("case-wait", HTMLButtonElement);
  #done = byId("case-done", HTMLButtonElement);
  #urgent = byId("case-urgent", HTMLButtonElement);
  #name = "";
  /** @type {Case | null} */
  #case = null;
  #seq = 0; // seq of the newest known message
  #options = ""; // the rendered options, to detect changes

  /**
   * @param {Api} api
   * @param {Team | null} team null if all agents share one account
   * @param {import("./team-directory.js").TeamDirectory | null} directory
   * @param {(change: CaseChange) => void} changed
   */
  constructor(api, team, directory, changed) {
    this.#api = api;
    this.#team = team;
    this.#directory = directory;
    this.#changed = changed;
    this.#urgent.addEventListener("click", () =>
      this.#act(this.#case?.urgent ? "not_urgent" : "urgent"),
    );
    this.#wait.addEventListener("click", () => this.#act("wait"));
    // The second click of a double click would undo the first.
    this.#take.addEventListener("click", ({ detail }) => detail > 1 || this.takeOrRelease());
    this.#done.addEventListener("click", ({ detail }) => detail > 1 || this.closeOrReopen());
    // Arrow keys change the value of a closed <select>, so assign only on Enter or Tab.
    let byKey = false;
    this.#give.addEventListener("keydown", (event) => {
      byKey = !(event.altKey || ["Enter", " "].includes(event.key)); // these open the list
      if (this.#give.value === "" || !["Enter", "Tab"].includes(event.key)) return;
      if (event.key === "Enter") event.preventDefault(); // it would reopen the list
      this.#assign();
    });
    this.#give.addEventListener("pointerdown", () => (byKey = false));
    this.#give.addEventListener("blur", () => (this.#give.value = ""));
    this.#give.addEventListener("change", () => byKey || this.#assign());
  }

  /**
   * @param {string | null} name the open conversation's name
   * @param {Case | null} current
   * @param {number} seq the newest known message's seq
   */
  show(name, current, seq) {
    if (name !== this.#name) this.#give.value = ""; // chosen for another conversation
    this.#name = name ?? "";
    this.#case = current;
    this.#seq = seq;
    byId("case", HTMLElement).hidden = this.#urgent.hidden = current === null;
    if (current === null) return;
    const isDone = current.status === "done";
    this.#urgent.setAttribute("aria-pressed", String(current.urgent));
    setText(this.#urgent, t(current.urgent ? "case.urgent" : "case.mark_urgent"));
    const labels = [this.#directory?.nameOf(current.team), this.#assigneeText(current)];
    setText(this.#assignee, labels.filter(Boolean).join(" · "));
    setText(this.#done, t(isDone ? "case.reopen" : "case.done"));
    setText(this.#wait, t("case.wait"));
    this.#wait.hidden = isDone || current.waitingSince !== null;
    this.#take.hidden = this.#give.hidden = this.#team === null;
    if (this.#team === null) return;
    setText(this.#take, t(this.#team.isMine(current) ? "case.give_back" : "case.take"));
    this.#showOptions(this.#team);
  }

  #assign() {
    const to = this.#give.value;
    this.#give.value = "";
    if (to.startsWith(TEAM_PREFIX)) this.#act("give", { team: to.slice(TEAM_PREFIX.length) });
    else if (to) this.#act("give", { to });
  }

  takeOrRelease() {
    if (this.#team) this.#act(this.#team.isMine(this.#case) ? "give_back" : "take");
  }

  closeOrReopen() {
    this.#act(this.#case?.status === "done" ? "reopen" : "done");
  }

  /** @param {Case} current */
  #assigneeText(current) {
    if (current.status === "done") return t("case.is_done");
    if (this.#team?.isMine(current)) return t("case.is_mine");
    const name = this.#team?.assigneeName(current);
    return name ? t("case.is_of", { name }) : "";
  }

  /** @param {Team} team */
  #showOptions(team) {
    const rows = team.others.map(({ user, displayName, here }) => {
      return [user, here ? displayName : t("case.away", { name: displayName })];
    });
    const teams = this.#teamRows();
    this.#give.disabled = rows.length + teams.length === 0;
    const wanted = JSON.stringify([t("case.give"), rows, teams]);
    if (wanted === this.#options || document.activeElement === this.#give) return;
    this.#options = wanted;
    const options = teams.length
      ? [...makeGroup(t("case.teams"), teams), ...makeGroup(t("case.colleagues"), rows)]
      : rows.map(makeOption);
    this.#give.replaceChildren(makeOption(["", t("case.give")]), ...options);
  }

  /** @returns {string[][]} the value and label of each team option */
  #teamRows() {
    const rows = (this.#directory?.all ?? []).map(({ id, name }) => [TEAM_PREFIX + id, name]);
    return rows.length > 0 ? [...rows, [TEAM_PREFIX, t("case.no_team")]] : [];
  }

  /**
   * @param {string} act
   * @param {{to?: string, team?: string}} [recipient]
   */
  async #act(act, recipient) {
    if (this.#case === null) return;
    const [conversation, seq] = [this.#name, this.#seq];
    const body = { act, ...recipient, seen: this.#case.assignee, seq };
    try {
      this.#changed({ conversation, ...(await this.#api.act(conversation, body)) });
    } catch (error) {
      if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
      showError(describeError(error));
    }
  }
}

/** @param {string[]} row */
function makeOption([value, label]) {
  return new Option(label, value);
}

/**
 * @param {string} label
 * @param {string[][]} rows
 * @returns {HTMLElement[]} an option group, or nothing if there are no rows
 */
function makeGroup(label, rows) {
  const group = make("optgroup", "", ...rows.map(makeOption));
  group.label = label;
  return rows.length > 0 ? [group] : [];
}
