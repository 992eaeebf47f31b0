/**
 * Shows whether the mail server, webhooks and other outside services work.
 *
 * @typedef {import("./cards.js").Card} Card
 *
 * @typedef {object} ServiceHealth
 * @property {string} kind
 * @property {string} item the id of its card, or the host of a push service
 * @property {string} name its kind in English, followed by its host or name, if it has one
 * @property {"untested" | "working" | "paused" | "slow" | "behind" | "failing"} state
 * @property {boolean} isProblem
 * @property {number} failingSeconds
 * @property {number | null} succeededAt
 * @property {string} cause
 * @property {"sign_in_refused" | "sending_limit" | "refused" | null} [causeCode]
 * @property {number | null} responseSeconds
 * @property {number} queueAgeSeconds
 * @property {string} [remedy] translated; for a problem that no page can solve
 */

import { formCard, link, panel } from "../shell/forms/parts.js";
import { make, setText } from "../ui/dom.js";
import { currentLanguage, t } from "../ui/i18n.js";
import { recordText, showsText } from "../ui/unchanged.js";
import { poll } from "../shell/forms/api.js";
import { formatDuration, formatTimeAgo } from "../shell/forms/formats.js";

/** @type {Record<string, [import("../ui/i18n.js").Key, string]>} the name and the page of each kind */
const KINDS = {
  mail: ["health.mail", "/settings/mail"],
  sender_check: ["health.sender_check", "/settings/mailbox"],
  webhook: ["health.webhook", "/settings/webhooks"],
  push: ["health.push", "/settings/alerts"],
  group_chat: ["health.group_chat", "/settings/alerts"],
  sso: ["sso.title", "/settings/sign-in"],
  model: ["model.title", "/settings/replies#suggestions"],
  assist: ["pages.assist", "/settings/integrations#assist"],
  orders: ["pages.orders", "/settings/integrations#orders"],
  certificate: ["health.certificate", "/ops"],
  job: ["health.job", "/ops"],
  disk: ["health.disk", "/settings/data"],
  file_store: ["health.file_store", "/settings/data"],
  moved_files: ["health.file_store", "/settings/data"],
  backup: ["health.backup", "/settings/data"],
};
/** @type {Record<string, string>} */
const TONES = { working: "good", slow: "bad", behind: "bad", failing: "bad" };

/** @type {ServiceHealth[] | undefined} */
let latest;
/** @type {((services: ServiceHealth[]) => void)[]} */
const listeners = [];
/** @type {(() => Promise<void>) | undefined} */
let load;

/** @param {(services: ServiceHealth[]) => void} listener called after each update */
export function watchHealth(listener) {
  listeners.push(listener);
  if (latest) listener(latest);
  load ??= poll(`/api/services?language=${currentLanguage()}`, (data) => {
    latest = data;
    for (const update of listeners) update(data);
  });
}

/** Update the page now, for example after a test. */
export async function reloadHealth() {
  await load?.();
}

/**
 * A line with the state of a card's service; hidden while the service is not set up.
 * @param {string} kind
 * @param {Card} card
 */
export function makeHealthLine(kind, card) {
  const line = make("p", "state-line health");
  line.hidden = true;
  card.watch(reloadHealth);
  watchHealth((services) => {
    const service = services.find((other) => other.kind === kind && other.item === card.item);
    line.hidden = service === undefined;
    line.dataset["tone"] = TONES[service?.state ?? ""] ?? "";
    setText(line, service ? describeState(service) : "");
  });
  return line;
}

/**
 * A card with the states of all services of these kinds; hidden if there are none.
 * @param {string[]} kinds
 */
export function makeHealthCard(kinds, title = t("health.title")) {
  const list = make("div", "form-stack");
  const card = formCard(title, list);
  keepListing(card, list, ({ kind }) => kinds.includes(kind), describeName);
  return card;
}

/**
 * A panel that links to each service that has a problem.
 * @param {string[]} exceptKinds
 */
export function makeProblemPanel(exceptKinds) {
  const list = make("div", "form-stack");
  const element = Object.assign(panel(t("health.problems"), list), { id: "service-problems" });
  /** @param {ServiceHealth} service */
  const makeLink = (service) => {
    const query = service.kind === "sender_check" ? `?id=${service.item}` : "";
    return link(describeName(service), (KINDS[service.kind]?.[1] ?? "/ops") + query);
  };
  /** @param {ServiceHealth} service */
  const isListed = ({ kind, isProblem }) => isProblem && !exceptKinds.includes(kind);
  keepListing(element, list, isListed, makeLink);
  return element;
}

/**
 * @param {HTMLElement} container
 * @param {HTMLElement} list
 * @param {(service: ServiceHealth) => boolean} isListed
 * @param {(service: ServiceHealth) => Node | string} makeName
 */
function keepListing(container, list, isListed, makeName) {
  container.hidden = true;
  watchHealth((services) => {
    const lines = services.filter(isListed).map((service) => {
      const name = make("strong", "", makeName(service));
      const line = make("p", "state-line health", name, " · ", describeState(service));
      if (service.remedy) line.append(" · ", service.remedy);
      line.dataset["tone"] = TONES[service.state] ?? "";
      return line;
    });
    container.hidden = lines.length === 0;
    // Replacing unchanged lines would take the focus from their links.
    if (!showsText(list, lines.map((line) => line.textContent).join(""))) {
      list.replaceChildren(...lines);
      recordText(list);
    }
  });
}

/** @param {ServiceHealth} service */
export function describeName({ kind, item, name }) {
  if (kind === "backup") {
    const [place, host] = item.split("@");
    const title = t(place === "offsite" ? "health.offsite" : "health.backup");
    return host ? `${title} (${host})` : title;
  }
  if (kind === "node_disk") return `${t("health.disk")} (${item})`;
  return kind in KINDS ? t(KINDS[kind][0], { name: name.slice(kind.length + 1) }) : name;
}

/** @param {ServiceHealth} service */
export function describeState({ kind, state, cause, causeCode, succeededAt, responseSeconds, queueAgeSeconds }) {
  switch (state) {
    case "working":
      return t("health.working", { time: formatTimeAgo(succeededAt ?? 0) });
    case "failing":
      if (kind === "sender_check") return t("health.none_verified", { setting: t("mailbox.checking_server") });
      if (["disk", "node_disk", "database", "database_members"].includes(kind)) return cause;
      return t("health.failing", { cause: explainCause({ cause, causeCode }) });
    case "behind":
      return t("health.behind", { time: formatDuration(Math.round(queueAgeSeconds / 60), "minute") });
    case "slow":
      return t("health.slow", { time: formatDuration(Math.round(responseSeconds ?? 0), "second") });
    case "paused":
      return t("health.paused");
    default:
      return t("health.untested");
  }
}

/** @param {Pick<ServiceHealth, "cause" | "causeCode">} service */
export function explainCause({ cause, causeCode }) {
  if (causeCode === "sign_in_refused") return `${t("email.sign_in_refused")} (${cause})`;
  if (causeCode === "sending_limit") return `${t("email.sending_limit")} (${cause})`;
  return causeCode === "refused" ? `${t("email.refused")} (${cause})` : cause;
}
