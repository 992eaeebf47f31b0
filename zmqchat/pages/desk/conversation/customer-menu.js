/** The menu of the customer panel: linking, downloads, blocking and erasure. */

import { api, names } from "../../chat/session.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { makeMenuItem, Menu } from "../../ui/menu.js";
import { showError } from "../../ui/toasts.js";
import { describeActionError } from "../actions/action-result.js";
import { draftWarning } from "../actions/case-actions.js";
import { account, caseRequests, currentCase, details, isReadOnly, person } from "../components.js";
import { canErase, downloadData, eraseData } from "../persons/person-data.js";
import { findAndLink } from "../persons/person-panel.js";
import { listBlockEffects } from "./block-scope.js";
import { openTranscriptPanel } from "./transcript-panel.js";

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
  const links = person.isLoaded && !isReadOnly ? [makeItem("link", t("person.link_with"), () => findAndLink(customer))] : [];
  return [...links, ...downloads, ...(sanctions.length > 0 ? [make("hr"), ...sanctions] : [])];
}

/** @param {string} customer */
function makePrivacyItems(customer) {
  const items = [
    makeItem("save", t("customer.export"), () => downloadData(customer)),
    makeItem("erase", t("customer.erase"), () => eraseData(customer)),
  ];
  items[1].classList.add("destructive");
  showErrors(async () => {
    if (!(await canErase())) for (const item of items) item.remove();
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
    showError(describeActionError(error));
  }
}

/**
 * @param {string} customer
 * @param {boolean} isBlocked
 */
async function toggleBlock(customer, isBlocked) {
  const target = { conversation: customer, seen: null, seq: 0, version: currentCase()?.version };
  const effects = listBlockEffects(customer, details.current ?? {});
  const scope = effects.map((text) => t(text, { address: details.current?.contact ?? "" })).join(" ");
  const question = t("details.block_question", { name: names.get(customer), scope });
  const answers = { yes: t("details.block_yes"), no: t("details.block_no") };
  if (!isBlocked && !(await confirmDialog(`${question} ${draftWarning.describe([customer])}`.trim(), answers))) return;
  await caseRequests.send(target, { act: isBlocked ? "unblock" : "block" });
}
