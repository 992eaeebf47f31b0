/** Downloads or erases a customer's data, with the unproven conversations that the admin adds. */

import { api, names } from "../../chat/session.js";
import { saveBlob } from "../../compose/download.js";
import { nullIfNotFound, Refused, rethrowUnexpected } from "../../client/rest.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showError, showToast } from "../../ui/toasts.js";
import { removal, render } from "../components.js";
import { getCustomerChannel, usesMessenger } from "../conversation/channels.js";
import { Coverage } from "./coverage.js";
import { loadPerson } from "./person.js";
import { chooseConversations } from "./person-dialogs.js";

const PROGRESS_TOAST_MS = 3_600_000; // it is removed when the erasure ends

const customerPath = (/** @type {string} */ name) => `/api/customers/${encodeURIComponent(name)}`;

/**
 * @param {string} customer
 * @returns {Promise<ApiSchemas["ErasurePreview"]>}
 */
async function loadPreview(customer) {
  return (await api.get("/api/customers/{user}/erasure", { params: { user: customer } })).data;
}

/** Whether the nodes have this feature. A real customer's preview would scan all addresses. */
export async function canErase() {
  return (await nullIfNotFound(loadPreview("none"))) !== null;
}

/** @param {string} customer load the conversations that may be this person's, and what each includes */
async function loadChoice(customer) {
  const overview = await loadPerson(api, customer);
  const related = overview ? [...overview.linked, ...overview.offers] : [];
  const all = [customer, ...related.map((one) => one.conversation)];
  const previews = await Promise.all(all.map(loadPreview));
  const coverage = new Coverage(related, new Map(all.map((name, i) => [name, previews[i]])));
  return { related, coverage, getPreview: (/** @type {string} */ name) => previews[all.indexOf(name)] };
}

/** @param {string} customer */
export async function downloadData(customer) {
  const choice = await loadChoice(customer);
  const options = { title: t("customer.export"), button: make("button", "", t("download.save")) };
  const chosen = choice.related.length > 0 ? await chooseConversations(customer, choice, options) : [customer];
  const parts = [];
  for (const name of chosen) parts.push(await api.download(`${customerPath(name)}/export`));
  if (parts.length > 0) saveBlob(new Blob(parts, { type: parts[0].type }), `${names.get(customer)}.jsonl`);
}

/** @param {string} customer */
export async function eraseData(customer) {
  const name = names.get(customer);
  const chosen = await confirmErasure(customer, name);
  if (chosen.length === 0) return;
  const progress = showToast(t("customer.erasing", { name }), "good", PROGRESS_TOAST_MS, customer);
  try {
    await Promise.all(chosen.map(erase)); // all at once, so that they continue if the page closes
    showToast(t("customer.erased"), "good");
  } catch (error) {
    rethrowUnexpected(error);
    if (error instanceof Refused) throw error;
    showError(t("customer.erase_unconfirmed", { name }));
  } finally {
    progress.remove();
  }
}

/**
 * @param {string} customer
 * @param {string} name
 */
async function confirmErasure(customer, name) {
  const choice = await loadChoice(customer);
  const describe = (/** @type {string[]} */ chosen) => {
    const previews = chosen.map(choice.getPreview);
    const sum = (/** @type {"messages" | "files" | "conversations"} */ kind) => previews.reduce((total, one) => total + one[kind], 0);
    const included = [...chosen, ...previews.flatMap((one) => one.proven)];
    const outside = included.some(usesMessenger) ? "customer.erase_messenger_question" : "customer.erase_mail_question";
    const count = sum("conversations");
    const scope = count > chosen.length ? `${t("customer.erase_contact", { count })} ` : "";
    return scope + t(included.every(getCustomerChannel) ? outside : "customer.erase_question", {
      messages: t("customer.message_count", { count: sum("messages") }),
      files: t("customer.file_count", { count: sum("files") }),
    });
  };
  const button = make("button", "destructive", t("customer.erase_yes"));
  return chooseConversations(customer, choice, { title: t("customer.erase_title", { name }), button, describe });
}

/** @param {string} customer */
async function erase(customer) {
  // The node holds each request until the erasure ends, or for a few seconds.
  for (let isDone = false; !isDone; ) {
    const { data } = await api.changes.send("/api/customers/{user}/erasure", {
      params: { user: customer },
      body: { confirm: "erase" },
      repeat: "never",
    });
    isDone = data.done;
  }
  removal.onErased(customer);
  render();
}
