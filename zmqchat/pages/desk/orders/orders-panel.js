/**
 * The orders in the customer panel.
 *
 * @typedef {import("./lookup.js").Orders} Orders
 */

import { getConnected } from "../../shell/connected.js";
import { byId, make, replaceElement, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { chat, details, isReadOnly } from "../components.js";
import { OrderLookup } from "./lookup.js";

/** @type {Partial<Record<Orders["state"], import("../../ui/i18n.js").Key>>} shown without orders */
const STATUS_TEXTS = {
  loading: "order_list.loading",
  unknown: "order_list.no_address",
  ok: "order_list.none",
  failed: "order_list.failed",
  busy: "order_list.failed",
  held: "order_list.held",
};

const element = (/** @type {string} */ name) => byId(`orders-${name}`, HTMLElement);
const lookup = new OrderLookup(draw);

export function activateOrders() {
  element("ask").addEventListener("click", () => ask(lookup.current.unprovedEmail));
  element("retry").addEventListener("click", () => ask());
}

export function showOrders() {
  const isWanted = getConnected("orders") && details.isLoaded;
  lookup.follow(isWanted ? (chat.name ?? "") : "", details.addresses);
  draw(); // the language may have changed
}

/** @param {string} [email] */
function ask(email) {
  element("title").focus(); // the button is about to disappear
  lookup.ask(email);
}

function draw() {
  const { state, items = [], omitted, email = "", unprovedEmail = "", cause = "" } = lookup.current;
  const status = items.length === 0 && STATUS_TEXTS[state];
  const isOffered = unprovedEmail !== "" && unprovedEmail !== email;
  const warning = unprovedEmail && t("order_list.unverified", { email: unprovedEmail });
  element("panel").hidden = state === "off";
  setText(element("warning"), isOffered ? "" : warning);
  const isForRecipient = lookup.current.emailProof === "recipient" && items.length > 0;
  setText(element("reason"), isForRecipient ? t("order_list.recipient", { email }) : "");
  setText(element("status"), status ? t(status) : "");
  setText(element("cause"), cause);
  element("retry").hidden = !["failed", "busy", "held"].includes(state);
  const list = make("ul", "", ...items.map(makeOrder));
  replaceElement(element("list"), Object.assign(list, { id: "orders-list" }));
  setText(element("omitted"), omitted ? t("order_list.omitted", { number: omitted }) : "");
  setText(element("offer"), isOffered ? warning : "");
  element("ask").hidden = !isOffered || isReadOnly;
}

/** @param {import("./lookup.js").Order} order */
function makeOrder({ title, url, fields }) {
  const lines = fields.map((field) => {
    const label = field.label && make("bdi", "order-label", field.label);
    return make("p", "", label, " ", makeLink(field.value, field.url));
  });
  return make("li", "", makeLink(title, url), ...lines);
}

/**
 * @param {string} text
 * @param {string | null} href a web URL, validated by the node
 */
function makeLink(text, href) {
  const label = make("bdi", "", text);
  if (!href) return label;
  return Object.assign(make("a", "", label), { href, target: "_blank", rel: "noreferrer" });
}
