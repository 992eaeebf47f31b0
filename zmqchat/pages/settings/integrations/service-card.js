/**
 * The card of a service at an address that the admin enters. It is folded until it is set up.
 *
 * @typedef {import("../cards.js").Card} Card
 * @typedef {(signal: AbortSignal) => Promise<Node[]>} Test returns the result to show
 *
 * @typedef {object} Service
 * @property {string} title
 * @property {string} intro
 * @property {string} exampleUrl
 * @property {import("../../ui/i18n.js").Key} disclosureKey says which data is sent to {host}
 * @property {Node[]} fields shown below the address
 * @property {Test} test
 * @property {Node} [status] shown below the buttons, unless a test runs or has a result
 */

import { attempt, enqueue } from "../../shell/forms/api.js";
import { NO_AUTOCORRECT, textControl } from "../../shell/forms/controls.js";
import { button, formCard, hint, liveRegion, row } from "../../shell/forms/parts.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { makeHealthLine, reloadHealth } from "../health.js";
import { Setting, saveAll } from "../setting.js";

/**
 * @param {Card} card
 * @param {Service} service
 */
export function makeServiceCard(
  card,
  { title, intro, exampleUrl, disclosureKey, fields, test, status },
) {
  const control = textControl({ ...NO_AUTOCORRECT, inputMode: "url", placeholder: exampleUrl });
  const local = explainLocalAddress(card);
  const address = new Setting(card, "url", t("website.address"), control, {
    explanations: {
      internal_address: local,
      https_required: `${t("invalid.https_required")} ${local}`,
    },
  });
  const [disclosure, errorLabel] = [make("p", "form-panel"), liveRegion("problem", "alert")];
  const { buttons, result } = makeTester(card, test, errorLabel, status ?? "");
  const disconnectButton = button(t("ops.kick"), () => attempt(errorLabel, disconnect), "quiet");
  const form = make("div", "form-stack", address.element, disclosure, ...fields);
  form.append(row(...buttons, disconnectButton), errorLabel, result);
  form.append(makeHealthLine(card.section, card)); // above the buttons, it would move them mid-click
  const setUp = button(t("form.set_up"), () => {
    showForm(true);
    control.element.focus();
  });
  const offer = row(setUp);
  showForm(Boolean(card.values.url) || Object.keys(card.unsavedValues).length > 0);
  card.watch(() => {
    const host = card.values.url?.split("/")[2];
    disclosure.hidden = !host;
    disconnectButton.hidden = !host || address.isLocked;
    setText(disclosure, host ? t(disclosureKey, { host }) : "");
  });
  const element = formCard(title, hint(intro), offer, form);
  return Object.assign(element, { id: card.section });

  /** @param {boolean} isShown */
  function showForm(isShown) {
    form.hidden = !isShown;
    offer.hidden = isShown;
  }

  async function disconnect() {
    if (
      !(await confirmDialog(t("integrations.disconnect"), {
        yes: t("ops.kick"),
        no: t("form.cancel"),
      }))
    )
      return;
    await enqueue(() => card.save({ url: null }));
    address.revert();
    showForm(false);
    setUp.focus();
  }
}

/** @param {Card} card */
export function explainLocalAddress({ section }) {
  return t("integrations.local", { line: `${section}: {internal: true}` });
}

/**
 * @param {Card} card
 * @param {Test} test
 * @param {HTMLElement} errorLabel
 * @param {Node | string} status
 */
function makeTester(card, test, errorLabel, status) {
  let controller = new AbortController();
  const result = liveRegion("form-stack test-result");
  const start = button(t("channels.test"), () => attempt(errorLabel, run), "");
  const cancel = button(t("form.cancel"), () => controller.abort(), "quiet");
  cancel.hidden = true;
  card.watch(() => {
    controller.abort(); // its result would describe other settings
    result.replaceChildren(status);
  });
  return { buttons: [start, cancel], result };

  async function run() {
    if (!(await saveAll())) return setText(result, t("test.unsaved"));
    controller = new AbortController();
    cancel.hidden = false;
    result.replaceChildren(hint(t("integrations.testing")));
    try {
      result.replaceChildren(...(await test(controller.signal)));
    } catch (error) {
      result.replaceChildren(status);
      if (!controller.signal.aborted) throw error;
    } finally {
      if (cancel.matches(":focus")) start.focus();
      cancel.hidden = true;
      reloadHealth();
    }
  }
}
