/**
 * The bar above the open conversation: its assignee and the case actions.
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

export class CaseBar {
  #api;
  #team;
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
  #colleagues = ""; // the rendered options, to detect changes

  /**
   * @param {Api} api
   * @param {Team | null} team null if all agents share one account
   * @param {(change: CaseChange) => void} changed
   */
  constructor(api, team, changed) {
    this.#api = api;
    this.#team = team;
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
    setText(this.#assignee, this.#assigneeText(current));
    setText(this.#done, t(isDone ? "case.reopen" : "case.done"));
    setText(this.#wait, t("case.wait"));
    this.#wait.hidden = isDone || current.waitingSince !== null;
    this.#take.hidden = this.#give.hidden = this.#team === null;
    if (this.#team === null) return;
    setText(this.#take, t(this.#team.isMine(current) ? "case.give_back" : "case.take"));
    this.#showColleagues(this.#team);
  }

  #assign() {
    const to = this.#give.value;
    this.#give.value = "";
    if (to) this.#act("give", to);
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
  #showColleagues(team) {
    const rows = team.others.map(({ user, displayName, here }) => {
      return [user, here ? displayName : t("case.away", { name: displayName })];
    });
    this.#give.disabled = rows.length === 0;
    const wanted = JSON.stringify([t("case.give"), ...rows]);
    if (wanted === this.#colleagues || document.activeElement === this.#give) return;
    this.#colleagues = wanted;
    this.#give.replaceChildren(
      ...[["", t("case.give")], ...rows].map(([user, label]) => {
        const option = make("option", "", label);
        option.value = user;
        return option;
      }),
    );
  }

  /**
   * @param {string} act
   * @param {string} [to]
   */
  async #act(act, to) {
    if (this.#case === null) return;
    const [conversation, seq] = [this.#name, this.#seq];
    const body = { act, to, seen: this.#case.assignee, seq };
    try {
      this.#changed({ conversation, ...(await this.#api.act(conversation, body)) });
    } catch (error) {
      if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
      showError(describeError(error));
    }
  }
}
