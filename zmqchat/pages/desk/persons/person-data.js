/** Downloads or erases a customer's data, with the linked conversations that the admin confirms. */

import { api, names } from "../../chat/session.js";
import { saveBlob } from "../../compose/download.js";
import { Refused, rethrowUnexpected } from "../../client/rest.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showError, showToast } from "../../ui/toasts.js";
import { removal, render } from "../components.js";
import { getCustomerChannel, usesMessenger } from "../conversation/channels.js";
import { loadPerson } from "./person.js";
import { chooseConversations } from "./person-dialogs.js";

const PROGRESS_TOAST_MS = 3_600_000; // it is removed when the erasure ends

const customerPath = (/** @type {string} */ name) => `/api/customers/${encodeURIComponent(name)}`;

/**
 * @param {string} customer
 * @returns {Promise<{messages: number, files: number, conversations?: number}>}
 */
export async function loadErasureSize(customer) {
  return (await api.get("/api/customers/{user}/erasure", { params: { user: customer } })).data;
}

/**
 * @param {string} customer
 * @returns {Promise<import("./person.js").Related[]>}
 */
async function loadLinked(customer) {
  return (await loadPerson(api, customer))?.linked ?? [];
}

/** @param {string} customer */
export async function downloadData(customer) {
  const linked = await loadLinked(customer);
  const options = { title: t("customer.export"), button: make("button", "", t("download.save")) };
  const chosen = linked.length > 0 ? await chooseConversations(customer, linked, options) : [customer];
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
  const linked = await loadLinked(customer);
  const all = [customer, ...linked.map((one) => one.conversation)];
  const sizes = await Promise.all(all.map(loadErasureSize));
  const describe = (/** @type {string[]} */ chosen) => {
    const sum = (/** @type {"messages" | "files" | "conversations"} */ kind) => chosen.reduce((total, one) => total + (sizes[all.indexOf(one)][kind] ?? 1), 0);
    const outside = chosen.some(usesMessenger) ? "customer.erase_messenger_question" : "customer.erase_mail_question";
    const count = sum("conversations");
    const scope = count > chosen.length ? `${t("customer.erase_contact", { count })} ` : "";
    return scope + t(chosen.every(getCustomerChannel) ? outside : "customer.erase_question", {
      messages: t("customer.message_count", { count: sum("messages") }),
      files: t("customer.file_count", { count: sum("files") }),
    });
  };
  const button = make("button", "destructive", t("customer.erase_yes"));
  return chooseConversations(customer, linked, { title: t("customer.erase_title", { name }), button, describe });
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
