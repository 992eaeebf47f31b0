/**
 * Shows which agents are on duty, and warns if alerts cannot reach them.
 *
 * @typedef {import("../cards.js").Card} Card
 *
 * @typedef {object} AgentDuty
 * @property {string} name
 * @property {boolean} onDuty
 * @property {number | null} pausedUntil milliseconds since 1970
 * @property {boolean} hasPush
 * @property {boolean} hasEmail
 *
 * @typedef {object} Duty
 * @property {boolean} open whether any site is within its opening hours
 * @property {AgentDuty[]} agents
 * @property {string[]} failing the delivery methods that keep failing
 */

import { link, liveRegion, row } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { formatList, t } from "../../ui/i18n.js";
import { poll } from "../../shell/forms/api.js";
import { getCards } from "../cards.js";
import { formatUpcoming } from "../../shell/forms/formats.js";
import { canSendMail } from "../channels/mail.js";
import { GROUP_CHAT_SECTION } from "./group-chats.js";

const MAX_NAMES = 5;

/** @param {Card} alerts */
export function makeDutyCard(alerts) {
  const [statusLine, warning] = [liveRegion("state-line"), liveRegion("state-line")];
  warning.dataset["tone"] = "bad";
  /** @type {Duty | undefined} */
  let duty;
  const show = () => {
    if (duty === undefined) return;
    statusLine.dataset["tone"] = duty.agents.some((agent) => agent.onDuty) ? "good" : "";
    setText(statusLine, [describeDuty(duty), ...describePauses(duty.agents)].join(" "));
    const problems = [...describeFailures(duty), describeUnreachable(duty.agents, alerts)];
    setText(warning, problems.join(" ").trim());
  };
  alerts.watch(show);
  poll("/api/alerts/duty", (data) => {
    duty = data;
    show();
  });
  const profileLink = row(link(t("duty.own_alerts"), "/profile"));
  return make("div", "form-card", statusLine, warning, profileLink);
}

/** @param {Duty} duty */
function describeFailures({ failing }) {
  const texts = {
    mail: t("duty.mail_failing"),
    push: t("duty.push_failing"),
    channel: t("duty.channel_failing"),
  };
  return Object.entries(texts).flatMap(([medium, text]) => (failing.includes(medium) ? text : []));
}

/** @param {Duty} duty */
function describeDuty({ open, agents }) {
  const onDuty = agents.filter((agent) => agent.onDuty);
  if (onDuty.length === 0) return t(open ? "duty.none" : "duty.closed");
  return t("duty.on", { names: listNames(onDuty), count: onDuty.length });
}

/** @param {AgentDuty[]} agents */
function describePauses(agents) {
  const pauses = agents.flatMap(({ name, pausedUntil }) =>
    pausedUntil ? [t("duty.paused", { name, time: formatUpcoming(pausedUntil) })] : [],
  );
  return pauses.length > MAX_NAMES ? [t("duty.many_paused", { count: pauses.length })] : pauses;
}

/**
 * @param {AgentDuty[]} agents
 * @param {Card} alerts
 */
function describeUnreachable(agents, { values }) {
  const sendsPush = values["assignee.push"] || values["on_duty.push"];
  const sendsMail = canSendMail() && (values["assignee.email"] || values["on_duty.email"]);
  const unreachable = agents.filter(
    ({ hasPush, hasEmail }) => !(sendsPush && hasPush) && !(sendsMail && hasEmail),
  );
  if (unreachable.length === 0) return "";
  if (unreachable.length === agents.length && !canReachTeam(values)) {
    return t("duty.all_unreachable");
  }
  return t("duty.unreachable", { names: listNames(unreachable) });
}

/** @param {Card["values"]} values */
function canReachTeam(values) {
  const hasAddress = values["team.email"] || getCards("team").some((team) => team.values["email"]);
  const hasGroupChat = getCards(GROUP_CHAT_SECTION).some(
    (card) => card.values["enabled"] && !card.isDeleted && ["stored", "file"].includes(card.secret),
  );
  return hasGroupChat || (hasAddress && canSendMail());
}

/** @param {AgentDuty[]} agents */
function listNames(agents) {
  const names = agents.slice(0, MAX_NAMES).map(({ name }) => name);
  if (agents.length > MAX_NAMES) names.push(t("duty.more", { count: agents.length - MAX_NAMES }));
  return formatList(names, "long");
}
