/** The menu of the customer panel: downloads, blocking and erasure. */

import { api, names } from "../../chat/session.js";
import { saveBlob } from "../../compose/download.js";
import { describeError } from "../../net/failures.js";
import { nullIfNotFound, Refused, rethrowUnexpected } from "../../net/rest.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { makeMenuItem, Menu } from "../../ui/menu.js";
import { showError, showToast } from "../../ui/toasts.js";
import { account, details, isReadOnly, onCaseChange, removal, render } from "../components.js";
import { openTranscriptPanel } from "./transcript-panel.js";

const PROGRESS_TOAST_MS = 3_600_000; // it is removed when the erasure ends
const ERASURE_TIMEOUT_MS = 30_000; // a node answers within seconds, unless it is very busy

/**
 * @param {HTMLElement} button
 * @param {() => string} getCustomer
 */
export function activateCustomerMenu(button, getCustomer) {
  const list = make("div", "customer-actions");
  new Menu(button, list, () => list.replaceChildren(...makeItems(button, getCustomer())));
}

/**
 * @param {HTMLElement} anchor
 * @param {string} customer
 */
function makeItems(anchor, customer) {
  const name = names.get(customer);
  const downloads = [makeItem("file", t("download.title"), () => openTranscriptPanel(anchor, api, customer, name))];
  const sanctions = [];
  if (!isReadOnly && details.current) {
    const { blocked } = details.current;
    const label = t(blocked ? "details.unblock" : "details.block");
    sanctions.push(makeItem("block", label, () => toggleBlock(customer, blocked)));
  }
  if (account?.role === "admin") {
    const [exportItem, eraseItem] = makePrivacyItems(customer);
    downloads.push(exportItem);
    sanctions.push(eraseItem);
  }
  return sanctions.length > 0 ? [...downloads, make("hr"), ...sanctions] : downloads;
}

/** @param {string} customer */
function makePrivacyItems(customer) {
  const path = `/api/customers/${encodeURIComponent(customer)}`;
  const size = nullIfNotFound(api.request({ path: `${path}/erasure` }));
  const items = [
    makeItem("save", t("customer.export"), async () => {
      saveBlob(await api.download(`${path}/export`), `${names.get(customer)}.jsonl`);
    }),
    makeItem("erase", t("customer.erase"), async () => {
      const response = await size;
      if (response) await erase(customer, path, response.data);
    }),
  ];
  items[1].classList.add("destructive");
  showErrors(async () => {
    if ((await size) === null) for (const item of items) item.remove(); // the nodes have no such feature
  });
  return items;
}

/**
 * @param {string} iconName
 * @param {string} label
 * @param {() => Promise<void> | void} action
 */
function makeItem(iconName, label, action) {
  return makeMenuItem(iconName, label, () => showErrors(action));
}

/** @param {() => Promise<void> | void} action */
async function showErrors(action) {
  try {
    await action();
  } catch (error) {
    rethrowUnexpected(error);
    showError(describeError(error));
  }
}

/**
 * @param {string} customer
 * @param {boolean} isBlocked
 */
async function toggleBlock(customer, isBlocked) {
  const question = t("details.block_question", { name: names.get(customer) });
  const answers = { yes: t("details.block_yes"), no: t("details.block_no") };
  if (!isBlocked && !(await confirmDialog(question, answers))) return;
  const change = await api.updateCase(customer, { act: isBlocked ? "unblock" : "block", seen: null });
  onCaseChange({ conversation: customer, ...change });
}

/**
 * @param {string} customer
 * @param {string} path
 * @param {{messages: number, files: number}} size
 */
async function erase(customer, path, { messages, files }) {
  const name = names.get(customer);
  const question = t("customer.erase_question", {
    messages: t("customer.message_count", { count: messages }),
    files: t("customer.file_count", { count: files }),
  });
  const title = t("customer.erase_title", { name });
  const answers = { title, yes: t("customer.erase_yes"), no: t("message.cancel"), isDestructive: true };
  if (!(await confirmDialog(question, answers))) return;
  const progress = showToast(t("customer.erasing", { name }), "good", PROGRESS_TOAST_MS);
  try {
    // The node holds each request until the erasure ends, or for a few seconds.
    const request = { path: `${path}/erasure`, body: { confirm: "erase" }, timeoutMs: ERASURE_TIMEOUT_MS };
    for (let isDone = false; !isDone; ) isDone = (await api.request(request)).data.done;
  } catch (error) {
    rethrowUnexpected(error);
    if (error instanceof Refused) throw error;
    showError(t("customer.erase_unconfirmed", { name }));
    return;
  } finally {
    progress.remove();
  }
  removal.onErased(customer);
  render();
  showToast(t("customer.erased"), "good");
}
