/**
 * The "Channels" page: a row for each way in and out of the chat, with its health.
 *
 * @typedef {import("../cards.js").Card} Card
 * @typedef {import("../health.js").ServiceHealth} ServiceHealth
 *
 * @typedef {object} Health
 * @property {"off" | "unknown" | "working" | "broken"} state
 * @property {string} title
 * @property {string} [detail]
 * @property {string} [trouble] the cause of a problem
 */

import { hint } from "../../shell/forms/parts.js";
import { poll } from "../../shell/forms/api.js";
import { formatTimeAgo, formatUpcoming } from "../../shell/forms/formats.js";
import { serverNow } from "../../ui/browser/clock.js";
import { icon, make, setText } from "../../ui/dom.js";
import { formatList, t } from "../../ui/i18n.js";
import { getCard, getCards } from "../cards.js";
import { describeName, describeState, explainCause, makeProblemPanel, watchHealth } from "../health.js";
import { currentSite, makeAddSiteButton, siteName } from "../website/sites.js";

/** A row that stands for several services shows the first of these states that one of them has. */
const WORST_FIRST = ["failing", "behind", "slow", "untested", "working", "paused"];

export function makeChannelsPage() {
  const sites = getCards("site");
  const siteRows = (sites.length > 0 ? sites : [currentSite()]).map(makeSiteRow);
  const list = make("ul", "channels", ...siteRows, makeMailRow(), makeWebhooksRow());
  return {
    cards: [makeProblemPanel(["mail", "webhook"]), make("div", "form-card", list)],
    actions: sites.length > 0 ? [makeAddSiteButton()] : [],
  };
}

/** @param {Card} site */
function makeSiteRow(site) {
  const hosts = site.values["origins"].map(getHost);
  const { element, show } = makeRow(
    "website",
    [t("website.title"), ...(getCards("site").length > 1 ? [siteName(site)] : [])].join(" · "),
    formatList(hosts) || t("overview.website"),
    `/settings/website?site=${site.item}`,
  );
  if (hosts.length === 0) show({ state: "off", title: t("overview.off") });
  else poll(`/api/sites/${site.item}/status`, ({ sightings }) => show(assessSite(sightings)));
  return element;
}

/**
 * @param {import("../website/addresses.js").LastSeen[]} sightings
 * @returns {Health}
 */
function assessSite(sightings) {
  if (sightings.length === 0) {
    return { state: "unknown", title: t("overview.unseen"), detail: t("overview.unseen_hint") };
  }
  const time = formatTimeAgo(Math.max(...sightings.map(({ seenAt }) => Date.parse(seenAt))));
  return { state: "working", title: t("overview.working"), detail: t("overview.seen", { time }) };
}

function makeMailRow() {
  const summary = getCard("mail").values["sender"] ?? t("overview.mail");
  const { element, show } = makeRow("envelope", t("pages.mail"), summary, "/settings/mail");
  watchHealth((services) => show(assessServices(services, "mail")));
  return element;
}

function makeWebhooksRow() {
  const hosts = getCards("webhook").map(({ values }) => getHost(values["url"]));
  const summary = formatList(hosts) || t("overview.webhooks");
  const { element, show } = makeRow("code", t("pages.webhooks"), summary, "/settings/webhooks");
  watchHealth((services) => show(assessServices(services, "webhook")));
  return element;
}

/**
 * @param {ServiceHealth[]} services
 * @param {string} kind
 * @returns {Health}
 */
function assessServices(services, kind) {
  const own = services.filter((service) => service.kind === kind);
  const [worst] = own.sort((a, b) => WORST_FIRST.indexOf(a.state) - WORST_FIRST.indexOf(b.state));
  if (!worst) return { state: "off", title: t("overview.off") };
  const { state, succeededAt, failingSeconds, cause } = worst;
  const detail = succeededAt ? t("overview.sent", { time: formatTimeAgo(succeededAt) }) : "";
  const name = own.length > 1 ? `${describeName(worst)} · ` : "";
  switch (state) {
    case "working":
      return { state, title: t("overview.working"), detail };
    case "paused":
      return { state: "unknown", title: t("overview.paused"), detail };
    case "untested":
      return { state: "unknown", title: t("overview.untested"), detail: t("overview.untested_hint") };
    case "failing": {
      const time = formatUpcoming(serverNow() - failingSeconds * 1000);
      const title = failingSeconds ? t("overview.failing_since", { time }) : t("overview.failing");
      return { state: "broken", title, detail, trouble: name + explainCause(kind, cause) };
    }
    default:
      return { state: "broken", title: t("overview.late"), detail, trouble: name + describeState(worst) };
  }
}

/**
 * The whole row is one link, so its "buttons" only look like buttons.
 * @param {string} iconName
 * @param {string} name
 * @param {string} summary
 * @param {string} href
 */
function makeRow(iconName, name, summary, href) {
  const [titleText, detailText, troubleText] = [make("span"), hint(), make("p")];
  const status = make("p", "channel-status", icon("working"), icon("broken"), titleText);
  const heading = make("h2", "", Object.assign(make("a", "", name), { href }));
  const element = make(
    "li",
    "",
    make("span", "channel-icon", icon(iconName)),
    make("div", "", heading, hint(make("bdi", "", summary))),
    make("div", "channel-health", status, detailText),
    make("span", "channel-next", icon("onward"), make("span", "channel-action", t("form.set_up"))),
    make("div", "channel-trouble", troubleText, make("span", "channel-action", t("overview.fix"))),
  );
  return { element, show };

  /** @param {Health} health */
  function show({ state, title, detail = "", trouble = "" }) {
    element.dataset["state"] = state;
    setText(titleText, title);
    setText(detailText, detail);
    setText(troubleText, trouble);
  }
}

/** @param {string} url */
function getHost(url) {
  return url.split("/")[2] ?? url;
}
