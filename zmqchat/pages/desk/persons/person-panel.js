/**
 * The offers in the customer panel, and the requests that link and unlink conversations.
 *
 * @typedef {import("./person.js").Related} Related
 */

import { api } from "../../chat/session.js";
import { describeError } from "../../net/failures.js";
import { Refused, rethrowUnexpected } from "../../client/rest.js";
import { byId, make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showError } from "../../ui/toasts.js";
import { isReadOnly, navigation, person } from "../components.js";
import { closeOutdatedDialogs, confirmLink, confirmUnlink, describeRelated, findCustomer } from "./person-dialogs.js";

/** @type {Partial<Record<string, import("../../ui/i18n.js").Key>>} */
const REFUSALS = { bad_argument: "person.too_many" };

let shown = "";

export function showPerson() {
  closeOutdatedDialogs();
  const customer = person.name ?? "";
  const offers = isReadOnly ? [] : person.offers;
  const list = make("ul", "", ...offers.map((one) => makeOfferRow(customer, one)));
  const sections = offers.length > 0 ? [make("div", "person-offers", make("h3", "", t("person.offer")), list)] : [];
  // Unchanged rows stay, so that a new message doesn't take the focus from their buttons.
  const rows = offers.map((one) => [one.conversation, one.proven]);
  const content = JSON.stringify([customer, rows, sections.map((section) => section.textContent)]);
  if (content === shown) return;
  shown = content;
  const container = byId("customer-person", HTMLElement);
  if (container.contains(document.activeElement)) byId("customer-menu", HTMLElement).focus();
  container.replaceChildren(...sections);
}

/** @param {string} customer */
export async function findAndLink(customer) {
  const other = await findCustomer(customer);
  if (other) await link(customer, other);
}

/**
 * @param {string} customer
 * @param {Related} other
 */
export async function unlink(customer, other) {
  if (await confirmUnlink(other)) await decide(customer, "unlink", other);
}

/**
 * @param {string} customer
 * @param {Related} other
 */
function makeOfferRow(customer, other) {
  const accept = makeButton(t("person.link_offer"), () => link(customer, other));
  // The second click of a double click would decline the next offer.
  const decline = makeButton(t("person.decline"), (event) => event.detail < 2 && decide(customer, "decline", other));
  return makeRow(other, [accept, decline]);
}

/**
 * @param {Related} other
 * @param {HTMLElement[]} actions
 */
function makeRow(other, actions) {
  const open = makeButton(describeRelated(other), () => navigation.goTo(other.conversation));
  open.classList.add("person-open");
  open.id = `person-${encodeURIComponent(other.conversation)}`;
  for (const action of actions) action.setAttribute("aria-describedby", open.id);
  return make("li", "", open, make("div", "person-actions", ...actions));
}

/**
 * @param {string | HTMLElement} content
 * @param {(event: MouseEvent) => unknown} onClick
 */
function makeButton(content, onClick) {
  const button = make("button", "quiet", content);
  button.addEventListener("click", onClick);
  return button;
}

/**
 * @param {string} customer
 * @param {Related} other
 */
async function link(customer, other) {
  if (await confirmLink(customer, other)) await decide(customer, "link", other);
}

/**
 * @param {string} customer
 * @param {"link" | "unlink" | "decline"} act
 * @param {Related} other
 */
async function decide(customer, act, { conversation }) {
  try {
    await api.changes.send("/api/conversations/{user}/person", {
      params: { user: customer },
      body: { act, conversation },
      repeat: "never", // it could undo a colleague's later decision
    });
  } catch (error) {
    rethrowUnexpected(error);
    const key = error instanceof Refused && REFUSALS[error.code];
    showError(key ? t(key) : describeError(error));
  }
  await person.reload();
}
