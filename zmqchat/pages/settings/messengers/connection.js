/**
 * The cards that connect a messenger: the guide with the form, the remaining steps, and the test.
 *
 * A new account is turned on when its test passes. If the node generates secrets for it, it is on
 * from the start, because the other side must get them and call us before a test can pass.
 */

import { guardUnload } from "../../compose/unload-guard.js";
import { Refused } from "../../client/rest.js";
import { enqueue } from "../../shell/forms/api.js";
import { button, disclosure, formCard, hint, liveRegion, row } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { t, translateIfKnown } from "../../ui/i18n.js";
import { describeProblem } from "../problems.js";
import { messengerPath } from "./account.js";
import { MessengerForm } from "./form.js";
import { explainProblem } from "./messenger-health.js";
import { makeAddressLink, makeSteps } from "./steps.js";

export class Connection {
  #account;
  #form;
  #guide;
  #finishTitle = Object.assign(make("h2"), { tabIndex: -1 });
  #finishCard = Object.assign(make("section", "form-card", this.#finishTitle), { id: "messenger-finish", hidden: true });
  #testTitle = Object.assign(make("h2"), { tabIndex: -1 });
  #result = make("div", "form-stack");
  #errorLabel = liveRegion("problem", "alert");
  #button = button("", () => this.#submit(), "");

  /** @param {import("./account.js").Account} account */
  constructor(account) {
    this.#account = account;
    this.#form = new MessengerForm(account);
    this.#guide = Object.assign(disclosure(t("messenger.guide"), makeSteps(account, "guide")), { open: account.isNew });
    const { element } = this.#form;
    this.cards = [formCard(t("messenger.connect"), this.#guide, element), this.#finishCard];
    this.testCard = make("section", "form-card", this.#testTitle, this.#result, this.#errorLabel, row(this.#button));
    this.testCard.id = "messenger-test";
    this.#showUntested();
    this.#showFinishSteps();
    element.addEventListener("input", () => {
      if (this.#result.querySelector(".test-trouble")) this.#labelButton(); // a failure stays while it is corrected
      else this.#showUntested();
    });
    element.addEventListener("keydown", ({ key, target }) => {
      if (key === "Enter" && target instanceof HTMLInputElement) this.#button.click();
    });
    account.card.watch(() => this.#labelButton());
    guardUnload(() => this.#form.isEdited);
  }

  showPaused() {
    this.#showUntested();
    this.#button.focus();
  }

  get #handsOutSecrets() {
    return this.#account.isNew && this.#account.generatedFields.length > 0;
  }

  async #submit() {
    if (!this.#form.validate()) return;
    const fieldset = this.#form.element;
    setText(this.#errorLabel, "");
    this.#button.focus();
    fieldset.disabled = true;
    try {
      await this.#connect().finally(() => (fieldset.disabled = false));
    } catch (error) {
      this.#showUntested();
      this.#showError(error);
    }
  }

  async #connect() {
    const handsOutSecrets = this.#handsOutSecrets;
    await this.#save();
    await (handsOutSecrets ? this.#continueSetup() : this.#test());
    this.#account.onChanged();
    await enqueue(() => this.#account.card.reload()); // a test can fill in the name
  }

  async #save() {
    const [account, { changes: values, routing, isEdited }] = [this.#account, this.#form];
    if (isEdited && !account.isNew) await this.#form.refuseIfStale();
    if (account.isNew) await account.save({ ...routing, values, enabled: this.#handsOutSecrets });
    else if (isEdited) await account.save({ values });
    history.replaceState(null, "", messengerPath({ id: account.card.item }));
    this.#form.showStored();
    this.#showFinishSteps();
  }

  /** Only refused credentials are reported now: the remaining steps may solve any other problem. */
  async #continueSetup() {
    this.#show(t("mail_test.running"), hint(t("mail_test.running_hint")));
    const result = this.#account.kind.hasHook ? await this.#account.test() : null;
    if (result?.problem === "credentials") {
      this.#showFailed(result);
      this.#testTitle.focus();
    } else {
      this.#show(t("messenger.test"), make("p", "", t("messenger.finish_first")));
      this.#finishTitle.focus();
    }
  }

  async #test() {
    const account = this.#account;
    this.#show(t("mail_test.running"), hint(t("mail_test.running_hint")));
    const result = await account.test();
    if (result.ok && !account.isEnabled && !account.isLocked("enabled")) await account.save({ enabled: true });
    if (result.ok) this.#showPassed(result);
    else this.#showFailed(result);
    this.#testTitle.focus();
  }

  /** @param {import("./account.js").TestResult} result */
  #showPassed({ name, link }) {
    const line = make("p", "state-line", t("mail_test.connected"), ...(name ? [" · ", make("bdi", "", name)] : []));
    line.dataset["tone"] = "good";
    const invitation = make("p", "", t("messenger.try"), " ", link.startsWith("https://") ? makeAddressLink(link) : "");
    const { kind, isEnabled, needsPublicUrl } = this.#account;
    const nextStep = needsPublicUrl ? make("p", "form-panel", explainProblem(kind, "no_public_url")) : invitation;
    this.#show(t("mail_test.passed"), line, isEnabled ? nextStep : "");
    this.#button.className = "light";
    this.#showFinishSteps();
  }

  /** @param {import("./account.js").TestResult} result */
  #showFailed({ problem, detail }) {
    const { kind, isEnabled } = this.#account;
    const trouble = make("div", "test-trouble", make("p", "", explainProblem(kind, problem)), hint(make("bdi", "", detail)));
    this.#show(t("mail_test.failed"), trouble, isEnabled ? "" : hint(t("messenger.stays_off")));
  }

  #showUntested() {
    if (this.#handsOutSecrets) this.#show(t("messenger.next"), hint(t("messenger.next_hint")));
    else this.#show(t("messenger.test"), hint(t("messenger.test_hint")));
  }

  /**
   * @param {string} title
   * @param {...(Node | string)} content
   */
  #show(title, ...content) {
    setText(this.#testTitle, title);
    this.#result.replaceChildren(...content);
    this.#button.className = "";
    this.#labelButton();
  }

  #labelButton() {
    const account = this.#account;
    if (account.isNew) setText(this.#button, t(this.#handsOutSecrets ? "channels.save" : "channels.test"));
    else if (!account.isEnabled && !account.isLocked("enabled")) setText(this.#button, t("mailbox.resume"));
    else setText(this.#button, t(this.#form.isEdited ? "channels.test" : "messenger.test"));
  }

  /** A paused account shows them too if it has secrets, so that a leaked one can be replaced. */
  #showFinishSteps() {
    const { isNew, isEnabled, hasReceived, generatedFields } = this.#account;
    if (isNew || !this.#finishCard.hidden || !(isEnabled || generatedFields.length > 0)) return;
    const steps = makeSteps(this.#account, "finish");
    this.#finishCard.replaceChildren(this.#finishTitle, steps);
    // Once messages arrive, only steps with addresses and keys are still of use.
    this.#finishCard.hidden = !steps.querySelector(hasReceived ? "[role=group]" : "li");
    setText(this.#finishTitle, t(hasReceived ? "messenger.details" : "messenger.finish"));
    this.#guide.open = false;
  }

  /** @param {unknown} error */
  #showError(error) {
    const { path, reason } = (error instanceof Refused && error.data?.problems?.[0]) || {};
    if (!this.#form.showError(path, describeFieldProblem(reason))) setText(this.#errorLabel, describeProblem(error));
  }
}

/**
 * Unlike `describeProblem`, this ignores the path: a field can share its name with another setting.
 * @param {string} reason
 */
function describeFieldProblem(reason) {
  if (reason === "internal_address") return t("messenger.problem_not_public");
  return translateIfKnown(`invalid.${reason}`) ?? t("messenger.invalid");
}
