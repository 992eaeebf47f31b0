/**
 * The instructions of a messenger: the texts `KIND.guide_N` before the form, and `KIND.finish_N`
 * after saving. A step's placeholders become values to copy, below its text.
 *
 * @typedef {import("./account.js").Account} Account
 */

import { guardUnload } from "../../compose/unload-guard.js";
import { attempt } from "../../shell/forms/api.js";
import { copyButton } from "../../shell/forms/copy-button.js";
import { button, codeBlock, ensureId, externalLink, hint, liveRegion, panel, row } from "../../shell/forms/parts.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { t, translateIfKnown } from "../../ui/i18n.js";
import { describeProblem } from "../problems.js";

const PLACEHOLDER = /\p{Cf}*\{(\w+)\}\p{Cf}*/gu; // with any direction marks
const ADDRESS = /(https:\/\/[\w./?=&#%-]*[\w/])/;

/**
 * @param {Account} account
 * @param {"guide" | "finish"} stage
 */
export function makeSteps(account, stage) {
  const names = [...Object.keys(account.facts), ...account.generatedFields];
  const placeholders = Object.fromEntries(names.map((name) => [name, `{${name}}`]));
  const list = make("ol", "channel-guide");
  for (let number = 1; ; number++) {
    const text = translateIfKnown(`${account.kind.name}.${stage}_${number}`, placeholders);
    if (text === null) return list;
    list.append(makeStep(account, text));
  }
}

/**
 * @param {Account} account
 * @param {string} text
 */
function makeStep(account, text) {
  const parts = text.replace(PLACEHOLDER, "").split(ADDRESS);
  const sentence = make("p", "", ...parts.map((part, index) => (index % 2 ? makeAddressLink(part) : part)));
  const values = [...text.matchAll(PLACEHOLDER)].map(([, name]) => {
    const value = name in account.facts ? makeFact(account, name) : makeSecret(account, name);
    value.setAttribute("role", "group");
    value.setAttribute("aria-labelledby", ensureId(sentence));
    return value;
  });
  return make("li", "", sentence, ...values);
}

/** @param {string} url */
export function makeAddressLink(url) {
  return Object.assign(externalLink(url.replace("https://", ""), url), { dir: "ltr" });
}

/** @param {HTMLElement} code */
function makeCopyRow(code) {
  code.dir = "ltr";
  return row(code, copyButton(t("form.copy"), code));
}

/**
 * @param {Account} account
 * @param {string} name
 */
function makeFact(account, name) {
  const code = codeBlock("");
  account.card.watch(() => setText(code, account.facts[name]));
  return makeCopyRow(code);
}

/**
 * A secret that the node has generated. It is known only until the page is left.
 * @param {Account} account
 * @param {string} name
 */
function makeSecret(account, name) {
  if (account.isLocked(name)) return hint(t("secret.file"));
  const errorLabel = liveRegion("problem", "alert");
  const exists = account.hasSecret(name);
  const label = t(exists ? "secret.replace" : "secret.create");
  const replaceButton = button(label, () => attempt(errorLabel, replace, describeProblem));
  const state = hint(t(exists ? "secret.stored" : "secret.none"));
  const element = make("div", "", row(replaceButton, state), errorLabel);
  let [shown, isUncopied] = ["", false];
  account.card.watch(show);
  guardUnload(() => isUncopied);
  for (const type of ["click", "copy"]) element.addEventListener(type, () => (isUncopied = false));
  return element;

  function show() {
    const value = account.generated[name];
    if (!value || value === shown) return;
    [shown, isUncopied] = [value, true];
    element.replaceChildren(panel(t("secret.once"), makeCopyRow(codeBlock(value))));
  }

  async function replace() {
    const answers = { yes: t("secret.replace"), no: t("form.cancel") };
    if (exists && !(await confirmDialog(t("messenger.replace_question"), answers))) return;
    await account.save({ renew: [name] });
    element.querySelector("button")?.focus();
  }
}
