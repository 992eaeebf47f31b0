/**
 * The "Channels" page: a row for each way in and out of the chat, with its health.
 *
 * @typedef {import("../cards.js").Card} Card
 * @typedef {import("./channel-health.js").Health} Health
 */

import { poll } from "../../shell/forms/api.js";
import { formatTimeAgo } from "../../shell/forms/formats.js";
import { icon, make, pathIcon } from "../../ui/dom.js";
import { formatList, t } from "../../ui/i18n.js";
import { getCard, getCards } from "../cards.js";
import { makeProblemPanel, watchHealth } from "../health.js";
import { mailboxPath, NEW_MAILBOX_PATH } from "../mailboxes/links.js";
import { loadKinds, messengerPath, MESSENGERS_API } from "../messengers/account.js";
import { assessMessenger } from "../messengers/messenger-health.js";
import { currentSite, siteName } from "../website/sites.js";
import { makeAddChannelButton } from "./add-menu.js";
import { assessMailbox, assessServices } from "./channel-health.js";
import { getHost, makeRow } from "./row.js";

const SERVICES_WITH_ROWS = ["mail", "mailbox", "messenger", "messenger_out"];

export async function makeChannelsPage() {
  const kinds = await loadKinds();
  const sites = getCards("site");
  const siteRows = (sites.length > 0 ? sites : [currentSite()]).map(makeSiteRow);
  const mailRows = getCards("mailbox").map(makeMailboxRow);
  if (getCard("mail").values["server"]) mailRows.push(makeMailServerRow());
  if (mailRows.length === 0) mailRows.push(makeFirstMailboxRow());
  const list = make("ul", "channels", ...siteRows, ...mailRows, ...makeMessengerRows(kinds));
  return {
    cards: [makeProblemPanel(SERVICES_WITH_ROWS), make("div", "form-card", list)],
    actions: [makeAddChannelButton(kinds)],
  };
}

/** @param {Card} site */
function makeSiteRow(site) {
  const hosts = site.values["origins"].map(getHost);
  const { element, show } = makeRow(
    icon("website"),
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

function makeFirstMailboxRow() {
  const { element, show } = makeRow(icon("envelope"), t("pages.mail"), t("overview.mail"), NEW_MAILBOX_PATH);
  show({ state: "off", title: t("overview.off") });
  return element;
}

/** @param {Card} card */
function makeMailboxRow(card) {
  const { element, show } = makeRow(icon("envelope"), t("pages.mail"), card.values["address"], mailboxPath(card.item));
  watchHealth((services) => show(assessMailbox(card, services)));
  return element;
}

function makeMailServerRow() {
  const { item, values } = getCard("mail");
  const { element, show } = makeRow(icon("envelope"), t("email.send_only"), values["sender"] ?? "", "/settings/mail");
  watchHealth((services) => show(assessServices(services.filter((one) => one.kind === "mail" && one.item === item))));
  return element;
}

/** @param {import("../messengers/account.js").Kind[]} kinds */
function makeMessengerRows(kinds) {
  const rows = kinds.flatMap((kind) => {
    const cards = getCards("messenger").filter(({ values }) => values["kind"] === kind.name);
    return cards.map(({ item: id, values }) => {
      return { id, kind, ...makeRow(pathIcon(kind.icon), kind.title, values["name"] || id, messengerPath({ id })) };
    });
  });
  if (rows.length === 0) return [];
  poll(MESSENGERS_API, (/** @type {import("../messengers/account.js").Overview} */ { accounts }) => {
    for (const { id, kind, show } of rows) {
      const status = accounts.find((account) => account.id === id);
      show(status ? assessMessenger(kind, status) : { state: "unknown", title: t("overview.off") });
    }
  });
  return rows.map(({ element }) => element);
}
