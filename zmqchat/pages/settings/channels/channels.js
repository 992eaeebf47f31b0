/**
 * The "Channels" page: a row for each way in and out of the chat, with its health.
 *
 * @typedef {import("../cards.js").Card} Card
 * @typedef {import("./channel-health.js").Health} Health
 */

import { button, ensureId, hint } from "../../shell/forms/parts.js";
import { poll } from "../../shell/forms/api.js";
import { formatTimeAgo } from "../../shell/forms/formats.js";
import { icon, make, setText } from "../../ui/dom.js";
import { formatList, t } from "../../ui/i18n.js";
import { getCard, getCards } from "../cards.js";
import { makeProblemPanel, watchHealth } from "../health.js";
import { mailboxPath, NEW_MAILBOX_PATH } from "../mailboxes/links.js";
import { currentSite, makeAddSiteButton, siteName } from "../website/sites.js";
import { assessMailbox, assessServices, makeStatus } from "./channel-health.js";

export function makeChannelsPage() {
  const sites = getCards("site");
  const siteRows = (sites.length > 0 ? sites : [currentSite()]).map(makeSiteRow);
  const mailRows = getCards("mailbox").map(makeMailboxRow);
  if (getCard("mail").values["server"]) mailRows.push(makeMailServerRow());
  const actions = sites.length > 0 ? [makeAddSiteButton()] : [];
  if (mailRows.length > 0) actions.push(makeAddMailboxButton());
  else mailRows.push(makeFirstMailboxRow());
  const list = make("ul", "channels", ...siteRows, ...mailRows, makeWebhooksRow());
  return { cards: [makeProblemPanel(["mail", "mailbox", "webhook"]), make("div", "form-card", list)], actions };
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

function makeAddMailboxButton() {
  const element = button(t("mailbox.connect"), () => location.assign(NEW_MAILBOX_PATH));
  element.prepend(icon("add"));
  return element;
}

function makeFirstMailboxRow() {
  const { element, show } = makeRow("envelope", t("pages.mail"), t("overview.mail"), NEW_MAILBOX_PATH);
  show({ state: "off", title: t("overview.off") });
  return element;
}

/** @param {Card} card */
function makeMailboxRow(card) {
  const { element, show } = makeRow("envelope", t("pages.mail"), card.values["address"], mailboxPath(card.item));
  watchHealth((services) => show(assessMailbox(card, services)));
  return element;
}

function makeMailServerRow() {
  const { item, values } = getCard("mail");
  const { element, show } = makeRow("envelope", t("email.send_only"), values["sender"] ?? "", "/settings/mail");
  watchHealth((services) => show(assessServices(services.filter((one) => one.kind === "mail" && one.item === item))));
  return element;
}

function makeWebhooksRow() {
  const hosts = getCards("webhook").map(({ values }) => getHost(values["url"]));
  const summary = formatList(hosts) || t("overview.webhooks");
  const { element, show } = makeRow("code", t("pages.webhooks"), summary, "/settings/webhooks");
  watchHealth((services) => show(assessServices(services.filter(({ kind }) => kind === "webhook"))));
  return element;
}

/**
 * The whole row is one link, so its "buttons" only look like buttons.
 * @param {string} iconName
 * @param {string} name
 * @param {string} summary
 * @param {string} href
 */
function makeRow(iconName, name, summary, href) {
  const [status, summaryText, troubleText] = [makeStatus(), hint(make("bdi", "", summary)), make("p")];
  const anchor = Object.assign(make("a", "", name), { href });
  anchor.setAttribute("aria-describedby", ensureId(summaryText));
  const element = make(
    "li",
    "",
    make("span", "channel-icon", icon(iconName)),
    make("div", "", make("h2", "", anchor), summaryText),
    status.element,
    make("span", "channel-next", icon("onward"), make("span", "channel-action", t("form.set_up"))),
    make("div", "channel-trouble", troubleText, make("span", "channel-action", t("overview.fix"))),
  );
  return { element, show };

  /** @param {Health} health */
  function show(health) {
    element.dataset["state"] = health.state;
    status.show(health);
    setText(troubleText, health.trouble ?? "");
  }
}

/** @param {string} url */
function getHost(url) {
  return url.split("/")[2] ?? url;
}
