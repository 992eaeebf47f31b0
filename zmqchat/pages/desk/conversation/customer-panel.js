/**
 * The customer panel: name, addresses, note, a few facts, and the data that the site sends. That data is
 * either confirmed (the API fields `fields` and `proven`) or not (`said`).
 *
 * @typedef {import("./customer-details.js").Address} Address
 * @typedef {[string, string | Node, string?]} Row label, value and remark
 */

import { names } from "../../chat/session.js";
import { showLoadState } from "../../net/load-state.js";
import { kindIcon, kindName } from "../../shell/channel-kinds.js";
import { isMessenger } from "../../shell/is-messenger.js";
import { serverDate } from "../../client/clock.js";
import { byId, icon, make, makeAddress, setText } from "../../ui/dom.js";
import { currentLocale, t } from "../../ui/i18n.js";
import { languageName } from "../../ui/languages.js";
import { getPanelDrafts } from "../actions/panel-drafts.js";
import { buttons, currentCase, delivery, details, directory, isReadOnly, person } from "../components.js";
import { getEnvelopes } from "../mail/threads.js";
import { activateOrders, showOrders } from "../orders/orders-panel.js";
import { showOthers } from "../persons/others-panel.js";
import { showPerson } from "../persons/person-panel.js";
import { labels } from "../state/label-directory.js";
import { toFragment } from "../state/query.js";
import { joinParts } from "./channels.js";
import { openField, replaceIfChanged } from "./customer-field.js";
import { activateCustomerMenu } from "./customer-menu.js";
import { CustomerNote } from "./customer-note.js";
import { topicList } from "./topic-history.js";

/** @type {Readonly<Record<Address["source"], import("../../ui/i18n.js").Key>>} */
const UNVERIFIED = Object.freeze({
  customer: "customer.from_chat",
  agent: "customer.from_team",
  site: "customer.from_site",
  page: "customer.from_site",
  channel: "customer.from_mail",
});

const SHOWN_FIELDS = 3; // of the site's data; the others are folded

const element = (/** @type {string} */ name) => byId(`customer-${name}`, HTMLElement);
/** @type {string | null} */
let customer = null;
let closeField = () => {};
/** @type {CustomerNote} */
let note;

export function activateCustomerPanel() {
  details.editEmail = editEmail;
  note = new CustomerNote(details, getPanelDrafts("record"), () => buttons.details.click());
  activateOrders();
  activateCustomerMenu(element("menu"), () => customer ?? "");
  element("offer-use").addEventListener("click", () => {
    closeField();
    element("email-edit").focus(); // the offer is about to disappear
    details.useOfferedEmail();
  });
  for (const [name, edit] of Object.entries({ name: editName, email: editEmail })) {
    element(`${name}-edit`).addEventListener("click", edit);
    // Dragging selects the text for copying.
    element(name).addEventListener("click", () => getSelection()?.type !== "Range" && edit());
  }
}

/**
 * @param {string | null} name the customer's account; null if none is selected
 * @param {boolean} isOnline
 */
export function showCustomer(name, isOnline) {
  if (name !== customer) closeField();
  customer = name;
  element("known").hidden = name === null;
  setText(element("name"), name === null ? "" : names.get(name));
  setText(element("blocked"), details.current?.blocked ? t("details.blocked") : "");
  replaceIfChanged(element("handle"), describeHandle());
  showAddresses();
  note.render();
  showCase();
  showPerson();
  showOthers();
  showOrders();
  showFacts(isOnline);
  // One line stands for the whole panel. Progress of the later parts would only move its content.
  const failed = [person.resource, topicList].find(({ state }) => state === "failed");
  showLoadState(element("details"), failed ?? details.resource, t("customer.title"));
  const envelopes = getEnvelopes();
  showLoadState(element("facts"), envelopes.error ? envelopes : { state: "loaded" }, t("route.email"));
}

function editName() {
  if (isReadOnly || customer === null) return;
  closeField();
  closeField = openField({
    row: element("name-row"),
    button: element("name-edit"),
    label: t("customer.name"),
    hint: t("customer.name_hint"),
    properties: { value: names.get(customer), dir: "auto" },
    seen: names.get(customer),
    save: (displayName, ifDisplayName) => details.save({ displayName, ifDisplayName }),
  });
}

function editEmail() {
  if (isReadOnly || !details.isLoaded || details.isEmailFixed) return;
  if (byId("customer", HTMLElement).offsetParent === null) buttons.details.click();
  closeField();
  closeField = openField({
    row: element("email-row"),
    button: element("email-edit"),
    label: t("contact.email"),
    hint: t("customer.email_hint"),
    properties: { value: details.email, dir: "ltr", inputMode: "email", autocapitalize: "none" },
    canRemove: Boolean(details.current?.email), // the site's addresses cannot be removed here
    invalidText: t("customer.bad_email"),
    seen: details.current?.email ?? "",
    save: (email, ifEmail) => details.save({ email, ifEmail }),
  });
}

/** Name the customer's account at a messenger, and the shop's. */
function describeHandle() {
  const channel = delivery.getChannel(customer);
  if (channel === null || !isMessenger(channel.kind)) return [];
  const { kind, name, handle, to } = channel;
  const account = joinParts(...new Set([kindName(kind), name]));
  return [kindIcon(kind), make("span", "", makeAddress(handle || to)), make("small", "", account)];
}

function showAddresses() {
  const [first, ...others] = details.addresses;
  const edit = element("email-edit");
  edit.hidden = !details.isLoaded || details.isEmailFixed;
  const label = first ? make("span", "unseen", t("customer.edit_email")) : make("span", "", t("customer.add_email"));
  replaceIfChanged(edit, [icon(first ? "edit" : "add"), label]);
  // One warning stands for the address, and for the notes and fields that were found by it.
  const hasWarning = Boolean(details.current?.record?.unverified);
  element("unverified").hidden = !hasWarning;
  replaceIfChanged(element("email"), first ? describeAddress(first, others.length > 0, hasWarning) : []);
  const rows = others.map((address) => make("div", "customer-address", ...describeAddress(address, false)));
  replaceIfChanged(element("other-emails"), rows);
  const email = isReadOnly ? "" : details.offeredEmail;
  element("offer").hidden = email === "";
  setText(element("offer-text"), email && t("customer.wrote_email", { email }));
}

/**
 * @param {Address} address
 * @param {boolean} isPreferred whether e-mails go to this one of several addresses
 * @param {boolean} [hasWarning] whether the panel already says that it is not verified
 */
function describeAddress({ address, source, verified }, isPreferred, hasWarning) {
  const state = verified ? make("small", "verified", t("customer.verified")) : make("small", "", t(UNVERIFIED[source]));
  const parts = details.isEmailFixed ? linkDomain(address) : [address]; // a click edits the others
  const lines = [make("span", "", makeAddress(...parts)), ...(hasWarning ? [] : [state])];
  return isPreferred ? [...lines, make("small", "", t("customer.gets_mail"))] : lines;
}

/** @param {string} address */
function linkDomain(address) {
  const at = address.lastIndexOf("@");
  const text = address.slice(at);
  const link = make("a", "", text);
  link.href = toFragment({ tab: "all", filter: {}, text });
  return [address.slice(0, at), link];
}

function showCase() {
  const state = currentCase();
  const labelNames = labels.find(state?.labels).map(({ name }) => name);
  const areLabelsKnown = state !== null && (!state.labels?.length || labels.state === "loaded");
  const placeholder = areLabelsKnown ? t(isReadOnly ? "labels.none" : "labels.add") : "";
  const team = (state && directory?.getName(state.team)) || "";
  const rows = makeList([
    [t("filter.label"), makeShortcut(labelNames.join(", ") || placeholder, "case-label")],
    [t("pages.team"), makeShortcut(team, "case-assign")],
  ]);
  replaceIfChanged(element("case"), rows);
}

/**
 * @param {string} text
 * @param {string} id the button in the conversation's heading that changes it
 */
function makeShortcut(text, id) {
  if (isReadOnly || text === "") return text;
  const button = make("button", "quiet", text);
  button.addEventListener("click", () => {
    if (byId("chat", HTMLElement).offsetParent === null) buttons.details.click();
    byId(id, HTMLElement).click();
  });
  return button;
}

/** The back end's fields come first, since no page can change them. */
function listFields() {
  const { fields, record, proven, said } = details.current ?? {};
  const fromToken = fieldRows(proven?.fields, "").filter(([label, value]) => fields?.[label] !== value);
  return [
    ...fieldRows(fields, ""),
    ...fromToken,
    ...(record?.others ?? []).flatMap((one) => fieldRows(one.fields, kindName(one.channel))),
    ...fieldRows(said?.fields, t("details.unconfirmed")),
  ];
}

/** @param {boolean} isOnline */
function showFacts(isOnline) {
  const { visit, siteName = "" } = details.current ?? {};
  const { title, address = "", timeZone = "" } = visit ?? {};
  const fields = listFields();
  const facts = makeList([
    [t("details.site"), siteName],
    [t(isOnline ? "details.on_page" : "details.was_on_page"), pageLink(title || address, address)],
    ...fields.slice(0, SHOWN_FIELDS),
    [t("details.language"), languageName(withoutRegion(details.language))],
    [t("details.time"), formatLocalTime(timeZone)],
  ]);
  replaceIfChanged(element("facts"), facts);
  const folded = fields.slice(SHOWN_FIELDS);
  element("site").hidden = folded.length === 0;
  replaceIfChanged(element("site-fields"), makeList(folded));
}

/**
 * @param {Record<string, string> | undefined} fields
 * @param {string} remark
 * @returns {Row[]}
 */
function fieldRows(fields, remark) {
  return Object.entries(fields ?? {}).flatMap(([label, value]) => (value === "" ? [] : [[label, value, remark]]));
}

/** @param {string} tag a language tag. In Chinese, the region decides the script, and so stays. */
function withoutRegion(tag) {
  return tag.startsWith("zh") ? tag : tag.split("-")[0];
}

/** @param {Row[]} rows */
function makeList(rows) {
  const nonEmpty = rows.filter(([, value]) => value !== "");
  if (nonEmpty.length === 0) return [];
  const list = make("dl");
  for (const [label, value, remark] of nonEmpty) {
    const description = make("dd", "", make("bdi", "", value), remark ? make("small", "", remark) : "");
    list.append(make("div", "", make("dt", "", label), description));
  }
  return [list];
}

/**
 * @param {string} text
 * @param {string} address a web URL, validated by the node
 */
function pageLink(text, address) {
  if (!address) return text;
  const link = make("a", "", text);
  Object.assign(link, { href: address, title: address, target: "_blank", rel: "noreferrer" });
  return link;
}

/** @param {string} timeZone such as "Europe/Zurich"; untrusted */
function formatLocalTime(timeZone) {
  /** @type {Intl.DateTimeFormatOptions} */
  const options = { weekday: "short", hour: "numeric", minute: "numeric", timeZone };
  return timeZone && tryFormat(() => serverDate().toLocaleTimeString(currentLocale(), options));
}

/**
 * @param {() => string} format
 * @returns {string} "" for an invalid time zone
 */
function tryFormat(format) {
  try {
    return format();
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return "";
  }
}
