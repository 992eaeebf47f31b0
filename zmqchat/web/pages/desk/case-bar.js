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

const HANDOVER_MS = 5000; // how long a handover may take to hide its conversation
const TEAM_PREFIX = " "; // marks team options; an account name cannot begin with a space

export class CaseBar {
  #api;
  #team;
  #directory;
  #onChanged;
  #assigneeLabel = byId("case-whose", HTMLElement);
  #takeButton = byId("case-take", HTMLButtonElement);
  #assignMenu = byId("case-give", HTMLSelectElement);
  #waitButton = byId("case-wait", HTMLButtonElement);
  #doneButton = byId("case-done", HTMLButtonElement);
  #urgentButton = byId("case-urgent", HTMLButtonElement);
  #name = "";
  /** @type {Case | null} */
  #case = null;
  #seq = 0; // seq of the newest known message
  #options = ""; // the rendered options, to detect changes
  /** @type {Map<string, Promise<string>>} the recipients of recent handovers, by conversation */
  #handovers = new Map();

  /**
   * @param {Api} api
   * @param {Team | null} team null if all agents share one account
   * @param {import("./team-directory.js").TeamDirectory | null} directory
   * @param {(change: CaseChange) => void} onChanged
   */
  constructor(api, team, directory, onChanged) {
    this.#api = api;
    this.#team = team;
    this.#directory = directory;
    this.#onChanged = onChanged;
    this.#urgentButton.addEventListener("click", () =>
      this.#sendAction(this.#case?.urgent ? "not_urgent" : "urgent"),
    );
    this.#waitButton.addEventListener("click", () => this.#sendAction("wait"));
    // The second click of a double click would undo the first.
    this.#takeButton.addEventListener("click", ({ detail }) => detail > 1 || this.takeOrRelease());
    this.#doneButton.addEventListener("click", ({ detail }) => detail > 1 || this.closeOrReopen());
    // Arrow keys change the value of a closed <select>, so assign only on Enter or Tab.
    let viaKeyboard = false;
    this.#assignMenu.addEventListener("keydown", (event) => {
      viaKeyboard = !(event.altKey || ["Enter", " "].includes(event.key)); // these open the list
      if (this.#assignMenu.value === "" || !["Enter", "Tab"].includes(event.key)) return;
      if (event.key === "Enter") event.preventDefault(); // Enter would reopen the list
      this.#assign();
    });
    this.#assignMenu.addEventListener("pointerdown", () => (viaKeyboard = false));
    this.#assignMenu.addEventListener("blur", () => (this.#assignMenu.value = ""));
    this.#assignMenu.addEventListener("change", () => viaKeyboard || this.#assign());
  }

  /**
   * @param {string | null} name the open conversation's name
   * @param {Case | null} current
   * @param {number} seq the newest known message's seq
   */
  show(name, current, seq) {
    if (name !== this.#name) this.#assignMenu.value = ""; // chosen for another conversation
    this.#name = name ?? "";
    this.#case = current;
    this.#seq = seq;
    byId("case", HTMLElement).hidden = this.#urgentButton.hidden = current === null;
    if (current === null) return;
    const isDone = current.status === "done";
    this.#urgentButton.setAttribute("aria-pressed", String(current.urgent));
    this.#urgentButton.ariaLabel = t(current.urgent ? "case.urgent" : "case.mark_urgent");
    setText(this.#doneButton, t(isDone ? "case.reopen" : "case.done"));
    setText(this.#waitButton, t("case.wait"));
    this.#waitButton.hidden = isDone || current.waitingSince !== null;
    this.#takeButton.hidden = this.#assignMenu.hidden = this.#team === null;
    if (this.#team === null) return;
    setText(this.#takeButton, t(this.#team.isMine(current) ? "case.give_back" : "case.take"));
    this.#showOptions(this.#team);
  }

  #assign() {
    const to = this.#assignMenu.value;
    this.#assignMenu.value = "";
    if (to.startsWith(TEAM_PREFIX)) this.#sendAction(
      "give",
      { team: to.slice(TEAM_PREFIX.length) },
    );
    else if (to) this.#sendAction("give", { to });
  }

  takeOrRelease() {
    if (this.#team) this.#sendAction(this.#team.isMine(this.#case) ? "give_back" : "take");
  }

  closeOrReopen() {
    this.#sendAction(this.#case?.status === "done" ? "reopen" : "done");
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
    this.#assignMenu.disabled = rows.length + teams.length === 0;
    const optionsKey = JSON.stringify([t("case.give"), rows, teams]);
    if (optionsKey === this.#options || document.activeElement === this.#assignMenu) return;
    this.#options = optionsKey;
    const options = teams.length
      ? [...makeGroup(t("case.teams"), teams), ...makeGroup(t("case.colleagues"), rows)]
      : rows.map(makeOption);
    this.#assignMenu.replaceChildren(makeOption(["", t("case.give")]), ...options);
  }

  /** @returns {string[][]} the value and label of each team option */
  #teamRows() {
    const rows = (this.#directory?.all ?? []).map(({ id, name }) => [TEAM_PREFIX + id, name]);
    return rows.length > 0 ? [...rows, [TEAM_PREFIX, t("case.no_team")]] : [];
  }

  /**
   * @param {string} conversation
   * @returns {Promise<string>} the team or colleague that this agent just gave it to, or ""
   */
  async givenTo(conversation) {
    const name = this.#handovers.get(conversation);
    this.#handovers.delete(conversation);
    return name ?? "";
  }

  /**
   * @param {{to?: string, team?: string}} recipient
   * @param {Promise<unknown>} request
   */
  #trackHandover({ to, team }, request) {
    const conversation = this.#name;
    const name = to ? this.#team?.getName(to) : this.#directory?.getName(team);
    const result = request.then(() => name ?? "").catch(() => ""); // the caller reports errors
    this.#handovers.set(conversation, result);
    const expire = () => {
      if (this.#handovers.get(conversation) === result) this.#handovers.delete(conversation);
    };
    result.then(() => setTimeout(expire, HANDOVER_MS));
  }

  /**
   * @param {string} act
   * @param {{to?: string, team?: string}} [recipient]
   */
  async #sendAction(act, recipient) {
    if (this.#case === null) return;
    const [conversation, seq] = [this.#name, this.#seq];
    const body = { act, ...recipient, seen: this.#case.assignee, seq };
    const request = this.#api.updateCase(conversation, body);
    if (recipient) this.#trackHandover(recipient, request);
    try {
      this.#onChanged({ conversation, ...(await request) });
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
