/**
 * The dialog that divides conversations among colleagues: all open ones of an agent, or only
 * waiting ones. The node previews each choice.
 *
 * @typedef {ApiSchemas["AgentWorkload"]} Agent
 * @typedef {ApiSchemas["ShareOutResult"]} Plan
 * @typedef {{assignee: string | null, scope: "open" | "waiting", to: string[]}} Choice
 *
 * @typedef {object} HandoverOptions
 * @property {string | null} assignee null for the unassigned customers who are waiting
 * @property {string} name
 * @property {string} [disableQuestion] set if the account is disabled afterwards
 */

import { currentAccount, requestOwnNode } from "../net/account.js";
import { describeError } from "../net/failures.js";
import { showLoadState } from "../net/load-state.js";
import { ownNode, sendFormRequest } from "../net/own-node.js";
import { Resource } from "../net/resource.js";
import { openDialog } from "../ui/dialog.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { whileSaving } from "../ui/readiness.js";
import { deskPath } from "./address.js";
import { staffName } from "./staff-name.js";

const REQUEST = Object.freeze({ path: "/api/workload/share-out", timeoutMs: 60_000 });

/**
 * @param {HandoverOptions} options
 * @returns {Promise<string | null>} a text about the result; null if cancelled
 */
export function openHandover(options) {
  return new HandoverDialog(options).open();
}

class HandoverDialog {
  #options;
  #dialog = make("dialog", "handover");
  #summary = make("p");
  #onlyWaiting = makeCheckbox(t("handover.only_waiting"));
  #list = make("div", "recipients");
  #fieldset = make("fieldset", "", make("legend", "", t("handover.who")), this.#list);
  #effects = make("p");
  #scheduled = make("ul");
  #problem = make("p", "problem");
  #confirm = make("button");
  /** @type {(ReturnType<typeof makeCheckbox> & {agent: Agent})[]} */
  #recipients = [];
  #agents = new Resource(loadAgents, () => this.#showAgents());
  #plan = new Resource(loadPlan, () => this.#render());
  /** @type {Promise<string | null>} */
  #outcome = Promise.resolve(null);

  /** @param {HandoverOptions} options */
  constructor(options) {
    this.#options = options;
    const { assignee, name, disableQuestion } = options;
    const title = assignee ? t("handover.title", { name }) : name;
    const cancel = make("button", "quiet", t("distribute.cancel"));
    cancel.type = "button";
    cancel.addEventListener("click", () => this.#dialog.close());
    this.#onlyWaiting.label.hidden = !assignee || Boolean(disableQuestion);
    this.#fieldset.hidden = true;
    this.#effects.setAttribute("aria-live", "polite");
    this.#problem.setAttribute("role", "alert");
    const form = make(
      "form",
      "question",
      disableQuestion ? make("p", "", disableQuestion) : make("h2", "", title),
      this.#summary,
      this.#onlyWaiting.label,
      this.#fieldset,
      this.#effects,
      this.#scheduled,
      this.#problem,
      make("div", "answers", cancel, this.#confirm),
    );
    form.addEventListener("change", () => this.#preview());
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#outcome = this.#submit();
    });
    this.#dialog.setAttribute("aria-label", disableQuestion ?? title);
    this.#dialog.append(form);
  }

  async open() {
    this.#agents.open("");
    this.#preview();
    await openDialog(this.#dialog);
    this.#agents.close();
    this.#plan.close();
    return this.#outcome;
  }

  /** @returns {Choice} */
  get #choice() {
    const { assignee } = this.#options;
    const scope = assignee && !this.#onlyWaiting.input.checked ? "open" : "waiting";
    const chosen = this.#recipients.filter(({ input }) => input.checked);
    return { assignee, scope, to: chosen.map(({ agent }) => agent.user) };
  }

  #showAgents() {
    const { assignee } = this.#options;
    if (this.#recipients.length > 0) return; // a reload must not clear the choice
    for (const agent of this.#agents.data ?? []) {
      if (agent.user === assignee) continue;
      const checkbox = makeCheckbox(staffName(agent.name));
      checkbox.input.checked = !assignee && agent.state === "here";
      checkbox.label.append(make("small", "", describeState(agent)));
      this.#list.append(checkbox.label);
      this.#recipients.push({ ...checkbox, agent });
    }
    if (assignee) this.#render();
    else this.#preview();
  }

  #preview() {
    this.#plan.open(this.#choice);
    this.#render();
  }

  #render() {
    const plan = this.#plan.data;
    showLoadState(this.#list, this.#agents, t("team.title"));
    showLoadState(this.#effects, this.#plan, t("now.colleagues"));
    if (plan) this.#showPlan(plan);
    const hasRecipients = this.#choice.to.length > 0;
    if (this.#options.disableQuestion) {
      setText(this.#confirm, t(hasRecipients ? "handover.and_disable" : "team.disable"));
      // A failed preview must not keep an admin from locking an account.
      this.#confirm.disabled = this.#plan.state === "loading";
    } else {
      setText(this.#confirm, t("distribute.confirm"));
      this.#confirm.disabled = !plan || countMoved(plan) === 0;
    }
  }

  /** @param {Plan} plan */
  #showPlan(plan) {
    const total = countMoved(plan) + plan.skipped;
    const shares = new Map(Object.entries(plan.shares));
    this.#fieldset.hidden = total === 0;
    setText(this.#summary, describeTotal(this.#choice.scope, total));
    setText(this.#effects, this.#listEffects(plan).join("\n"));
    this.#scheduled.replaceChildren(...(plan.scheduledIn ?? []).map(makeLink));
    for (const { agent, input, text } of this.#recipients) {
      const name = staffName(agent.name);
      const count = shares.get(agent.user) ?? 0;
      setText(text, input.checked ? t("distribute.per_agent", { name, count }) : name);
    }
  }

  /** @param {Plan} plan */
  #listEffects({ skipped, scheduled, restricted }) {
    const { name, disableQuestion } = this.#options;
    const scheduledText = disableQuestion ? "handover.not_sent" : "handover.still_sent";
    const effects = [];
    if (restricted) effects.push(t("handover.restricted"));
    if (skipped > 0) {
      if (this.#choice.to.length > 0) effects.push(t("distribute.skipped", { count: skipped }));
      else if (disableQuestion) effects.push(t("handover.unassigned"));
    }
    if (!scheduled) return effects;
    effects.push(t(scheduledText, { name, count: scheduled }));
    if (!disableQuestion) effects.push(t("schedule.only_author", { name }));
    return effects;
  }

  async #submit() {
    const choice = this.#choice;
    setText(this.#problem, "");
    try {
      const text = choice.to.length > 0 ? await whileSaving(this.#dialog, () => send(choice)) : "";
      this.#dialog.close();
      return text ?? null;
    } catch (error) {
      setText(this.#problem, describeError(error));
      if (this.#dialog.open) this.#preview(); // some conversations may have moved
      return null;
    }
  }
}

/** @returns {Promise<Agent[]>} the available ones first */
async function loadAgents() {
  const { agents } = (await ownNode.get("/api/workload")).data;
  return agents.sort((a, b) => Number(b.state === "here") - Number(a.state === "here"));
}

/**
 * @param {Choice} choice
 * @returns {Promise<Plan>}
 */
async function loadPlan(choice) {
  const { xsrf } = await currentAccount();
  const request = { ...REQUEST, body: { ...choice, dryRun: true } };
  return (await requestOwnNode(request, { "X-XSRF-Token": xsrf })).data;
}

/** @param {Choice} choice */
async function send(choice) {
  const { data } = await sendFormRequest(ownNode, { ...REQUEST, body: choice });
  const moved = t("bulk.assigned", { count: countMoved(data) });
  const remaining = t("bulk.unfinished", { count: data.skipped });
  return data.skipped > 0 ? `${moved} ${remaining}` : moved;
}

/** @param {Plan} plan */
function countMoved({ shares }) {
  return Object.values(shares).reduce((sum, count) => sum + count, 0);
}

/**
 * @param {Choice["scope"]} scope
 * @param {number} count
 */
function describeTotal(scope, count) {
  if (scope === "open") return count > 0 ? t("handover.count", { count }) : t("handover.none");
  return count > 0 ? t("distribute.question", { count }) : t("desk.nobody_waiting");
}

/** @param {Agent} agent */
function describeState({ state }) {
  if (state === "gone") return t("now.offline");
  return t(state === "here" ? "away.off" : "away.on");
}

/** @param {ApiSchemas["ScheduledConversation"]} scheduled */
function makeLink({ conversation, name, subject }) {
  const link = make("a", "", make("bdi", "", name));
  if (subject) link.append(" · ", make("bdi", "", subject));
  link.href = deskPath(conversation);
  link.target = "_blank"; // keeps the dialog's choice
  return make("li", "", link);
}

/** @param {string} title */
function makeCheckbox(title) {
  const input = Object.assign(make("input"), { type: "checkbox" });
  const text = make("bdi", "", title);
  return { input, text, label: make("label", "choice", input, text) };
}
