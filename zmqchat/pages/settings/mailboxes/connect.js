/**
 * The page that connects a mailbox: it saves the form, tests the mailbox, and then turns it on.
 *
 * @typedef {import("../cards.js").Values} Values
 * @typedef {import("./test-steps.js").TestResult} TestResult
 */

import { guardUnload } from "../../compose/unload-guard.js";
import { Refused } from "../../client/rest.js";
import { request } from "../../shell/forms/api.js";
import { switchControl } from "../../shell/forms/controls.js";
import { button, hint, link, liveRegion, row } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { Card, getCard, getCards } from "../cards.js";
import { describeProblem } from "../problems.js";
import { navigate, saveAll, settingField } from "../setting.js";
import { MailboxForm } from "./form.js";
import { deriveId, mailboxPath } from "./links.js";
import { signInToMicrosoft } from "./microsoft.js";
import { findPreset, getHost } from "./presets.js";
import { makeStepList } from "./test-steps.js";

const TIMEOUT_MS = 90_000; // the test waits for its own mail
/** These prove no fault: Gmail hides one's own mail to an alias or group, and real use waits longer. */
const INCONCLUSIVE = ["not_received", "timeout"];
/** @type {Record<string, string>} */
const SERVER_NAMES = { microsoft: "Microsoft", "messagingengine.com": "Fastmail" };

export class ConnectPage {
  #card;
  #seen; // the stored values that the form shows
  #form;
  #title = Object.assign(make("h2"), { tabIndex: -1 });
  #result = make("div", "form-stack");
  #errorLabel = liveRegion("problem", "alert");
  #testButton = button("", () => this.test(), "");
  #finishButton = button(t("channels.close"), () => this.#attempt(() => this.#finish()), "");
  #signInButton = button(t("microsoft.sign_in"), () => this.test(true), "quiet");
  #turnOnRow = row();
  #fieldset;
  #isEdited = false;
  #savedPassword = "";

  /** @param {Card} card by default, a new mailbox */
  constructor(card = makeNewCard()) {
    this.#card = card;
    this.#seen = { ...card.values };
    this.#form = new MailboxForm(card);
    const { providerCard, fieldsCard } = this.#form;
    this.#fieldset = make("fieldset", "form-stack", providerCard, fieldsCard);
    const actions = row(this.#finishButton, this.#testButton, this.#signInButton);
    if (!card.item) providerCard.append(hint(link(t("mailbox.send_only"), "/settings/mail")));
    this.cards = [this.#fieldset];
    this.aside = make("section", "form-card", this.#title, this.#result, this.#errorLabel, actions);
    this.aside.id = "mailbox-test";
    this.#showUntested();
    providerCard.addEventListener("change", () => this.#showUntested());
    fieldsCard.addEventListener("input", () => {
      this.#isEdited = true;
      this.#turnOnRow.remove(); // it would turn on the previous values
      if (!this.#finishButton.hidden) this.#showUntested(); // a failure stays while it is corrected
    });
    fieldsCard.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" || !(event.target instanceof HTMLInputElement)) return;
      event.preventDefault();
      this.#testButton.focus(); // completes the field's change
      this.test();
    });
    guardUnload(() => this.#isEdited);
  }

  /** @param {boolean} [signsIn] sign in to Microsoft even if a sign-in is stored */
  async test(signsIn = false) {
    if (this.#fieldset.disabled || !this.#form.validate() || this.#reportDuplicate()) return;
    await this.#attempt(async () => {
      this.#show(t("mail_test.running"), hint(t("mail_test.running_hint")));
      this.#title.focus();
      try {
        await this.#save();
        const { values, secret } = this.#card;
        const needsSignIn = values["client_id"] && (signsIn || secret !== "stored");
        if (needsSignIn && !(await signInToMicrosoft(this.#card))) return this.#showUntested();
        await this.#runTest();
      } catch (error) {
        this.#showUntested();
        throw error;
      }
    });
  }

  /** @param {() => Promise<void>} action runs while the form is disabled */
  async #attempt(action) {
    setText(this.#errorLabel, "");
    this.#fieldset.disabled = true;
    try {
      await action().finally(() => (this.#fieldset.disabled = false));
    } catch (error) {
      const text = describeProblem(error);
      const path = error instanceof Refused ? error.data?.problems?.[0]?.path : "";
      if (!this.#form.showError(path, text)) setText(this.#errorLabel, text);
    }
  }

  #reportDuplicate() {
    const { address } = this.#form.values;
    const other = getCards("mailbox").find((card) => card !== this.#card && card.values["address"] === address);
    if (other) this.#form.showError("address", t("invalid.duplicate"), " ", link(address, mailboxPath(other.item)));
    return Boolean(other);
  }

  async #save() {
    const [card, { values, password }] = [this.#card, this.#form];
    const isNew = !card.item || values["address"] !== card.values["address"]?.toLowerCase();
    if (isNew) await this.#create(values);
    else await this.#change(values);
    history.replaceState(null, "", mailboxPath(card.item, "edit"));
    if (password && (password !== this.#savedPassword || card.secret !== "stored")) await card.setSecret(password);
    this.#savedPassword = password;
    this.#isEdited = false;
  }

  /** @param {Values} values */
  async #create(values) {
    const card = new Card({ section: "mailbox", item: deriveId(values["address"]) });
    await card.save({ ...values, enabled: false, trusted_server: null });
    // The first attempt had a mistyped address, unless it has passed the test.
    if (this.#card.item && !this.#card.values["enabled"]) await this.#card.delete();
    this.#card.update(card);
    this.#seen = { ...card.values };
  }

  /** @param {Values} values only those that differ are sent, so that other admins' changes stay */
  async #change(values) {
    const { values: stored, locked, inFile } = this.#card;
    const hasMoved = "imap_server" in values && getHost(values["imap_server"]) !== getHost(stored["imap_server"]);
    const findings = hasMoved ? { trusted_server: null, plus_addressing: false } : {};
    const fixed = inFile ? [...locked, "provider"] : locked;
    const expected = { ...stored };
    for (const path of Object.keys(values)) expected[path] = this.#seen[path];
    const changes = Object.entries({ ...values, ...findings }).filter(([path, value]) => {
      return value !== expected[path] && !fixed.includes(path);
    });
    if (changes.length > 0) await this.#card.save(Object.fromEntries(changes), expected);
    for (const [path] of changes) this.#seen[path] = this.#card.values[path];
  }

  async #runTest() {
    const card = this.#card;
    // A test never turns this on: other help desks take each such address for a new customer.
    const plusAddressing = Boolean(card.values["plus_addressing"] && card.values["imap_server"]);
    const options = { language: currentLanguage(), plusAddressing };
    /** @type {TestResult} */
    const result = await request(`/api/mailboxes/${card.item}/test`, options, TIMEOUT_MS);
    if (result.ok && plusAddressing && !result.plusAddressing) await this.#change({ plus_addressing: false });
    await (result.ok ? this.#turnOn(result) : this.#showResult(result));
  }

  /** @param {TestResult} result */
  async #turnOn(result) {
    await this.#change({ enabled: true });
    this.#showResult(result);
  }

  /** @param {TestResult} result */
  #showResult(result) {
    const card = this.#card;
    const steps = makeStepList(result, card, (fix) => {
      this.#form.fill(fix);
      return this.test();
    });
    const [title, isOn] = [t(result.ok ? "mail_test.passed" : "mail_test.failed"), card.values["enabled"]];
    const mayWork = result.steps.some(({ problem }) => INCONCLUSIVE.includes(problem ?? ""));
    const advice = mayWork ? hint(t("mail_test.may_work")) : "";
    if (result.ok || (mayWork && isOn)) {
      this.#showFinished(title, steps, advice, makeTrustField(card, result));
    } else if (mayWork && !card.locked.includes("enabled")) {
      this.#turnOnRow = row(button(t("mail_test.turn_on"), () => this.#attempt(() => this.#turnOn(result))));
      this.#show(title, steps, advice, this.#turnOnRow);
    } else {
      this.#show(title, steps, isOn ? "" : hint(t("mail_test.stays_off")));
    }
    setText(this.#testButton, t("mail_test.again"));
    if (steps.querySelector("button")) this.#testButton.className = "light";
    this.#title.blur(); // so that screen readers announce the new title
    this.#title.focus();
  }

  #showUntested() {
    const isRead = this.#form.values["provider"] !== "forwarding";
    this.aside.hidden = this.#form.fieldsCard.hidden;
    this.#show(t("email.test"), hint(t(isRead ? "mail_test.intro" : "mail_test.service_intro")));
    setText(this.#testButton, t("channels.test"));
  }

  /**
   * @param {string} title
   * @param {...(Node | string)} content
   */
  #showFinished(title, ...content) {
    const state = this.#card.values["enabled"] ? make("p", "", t("mailbox.is_on")) : "";
    this.#show(title, state, ...content);
    this.#finishButton.hidden = false;
    this.#signInButton.hidden = true;
    this.#testButton.className = "quiet";
  }

  /**
   * @param {string} title
   * @param {...(Node | string)} content
   */
  #show(title, ...content) {
    setText(this.#title, title);
    this.#result.replaceChildren(...content);
    this.#finishButton.hidden = true;
    this.#testButton.className = "";
    this.#signInButton.hidden = !this.#form.values["client_id"] || this.#card.secret !== "stored";
  }

  async #finish() {
    await saveAll();
    await navigate(mailboxPath(this.#card.item));
  }
}

function makeNewCard() {
  const address = getCards("mailbox").length === 0 ? getCard("mail").values["sender"] : null;
  return new Card({ section: "mailbox", values: { address, site: getCards("site")[0]?.item ?? null } });
}

/**
 * A switch with which the admin confirms the server that checks senders, if one is known.
 * @param {Card} card
 * @param {TestResult} result
 */
function makeTrustField(card, { checkingServer }) {
  const { provider, address, imap_server: imap, trusted_server: trusted } = card.values;
  const preset = findPreset(provider, address);
  const server = trusted ?? (preset?.imap === imap ? preset?.checkingServer : null) ?? checkingServer;
  if (!server) return "";
  const control = switchControl();
  const label = t("mailbox.trust", { server: SERVER_NAMES[server] ?? server });
  const get = () => (control.get() ? server : null);
  return settingField(card, "trusted_server", label, { ...control, get }, { help: t("mailbox.trust_hint") });
}
