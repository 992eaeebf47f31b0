/**
 * The mail server that only sends, and a test message. For receiving, see ../mailboxes/.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { input, menuControl, textControl, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { IS_LOCALHOST } from "../../shell/forms/local-address.js";
import { button, externalLink, formCard, hint, link, liveRegion, row } from "../../shell/forms/parts.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { request, TEST_TIMEOUT_MS } from "../../shell/forms/api.js";
import { getCard, getCards } from "../cards.js";
import { colourControl } from "../website/colour.js";
import { formatSeconds } from "../../shell/forms/formats.js";
import { makeHealthLine, reloadHealth } from "../health.js";
import { findProvider, OTHER, providerControl, PROVIDERS, securityControl } from "./mail-providers.js";
import { hasSender, isServerComplete } from "./mail-senders.js";
import { NEW_MAILBOX_PATH } from "../mailboxes/links.js";
import { makePasswordField } from "../password-field.js";
import { describeProblem, explainMailStatus, makeDeliveryResult } from "../problems.js";
import { advanced, saveAll, Setting, settingField } from "../setting.js";

const DEFAULT_PORT = 587;
const DELAYS_S = [60, 300, 600, 1800, 3600];
/** @type {Record<string, string>} */
const SECURITY_BY_PORT = { 465: "tls", 587: "starttls" };

export function makeMailPage() {
  const card = getCard("mail");
  const provider = providerControl();
  const server = makeServerSetting(card);
  const intro = hint(t("email.no_microsoft"), " ", link(t("mailbox.connect"), NEW_MAILBOX_PATH));
  const providerCard = formCard(t("email.where"), provider.element);
  const { element, securityField, layOut } = makeMailboxCard(card, server.element);
  const receives = getCards("mailbox").some(({ values }) => values["enabled"]);
  const sendingCard = makeSendingCard(t(receives ? "mailbox.letters_hint" : "email.replies_hint"));
  providerCard.hidden = server.isLocked;
  provider.element.addEventListener("change", choose);
  card.watch(() => {
    if (provider.get() !== OTHER) showStored(); // the user may be about to type another server
  });
  return { cards: [intro, providerCard, element, sendingCard], aside: makeTestCard(card, securityField) };

  function showStored() {
    provider.set(findProvider(card.unsavedValues["server"] ?? card.values["server"]));
    showFields();
  }

  function showFields() {
    element.hidden = sendingCard.hidden = provider.get() === null;
    layOut(PROVIDERS[provider.get()]?.helpUrl);
  }

  async function choose() {
    const choice = provider.get();
    if (choice === card.values["server"]) server.revert(); // discards another server's draft
    if (choice === OTHER || choice === card.values["server"]) return showFields();
    const answers = { yes: t("email.change"), no: t("form.cancel") };
    if (card.secret === "stored" && !(await confirmDialog(t("email.change_question"), answers))) {
      return showStored();
    }
    server.setValue(choice);
  }
}

/** @param {Card} [without] a mailbox that does not count */
export function canSendMail(without) {
  const mailboxes = getCards("mailbox").filter((card) => card !== without);
  return hasSender(getCard("mail"), mailboxes);
}

/** @param {Card} card */
function makeServerSetting(card) {
  const control = textControl({ ...NO_AUTOCORRECT, placeholder: "smtp.shop.example:587" });
  /** @param {string | null} server */
  const relatedChanges = (server) => {
    const security = SECURITY_BY_PORT[server?.match(/:(\d+)$/)?.[1] ?? DEFAULT_PORT];
    const user = server && server in PROVIDERS ? card.values["sender"] : null;
    return keepEditable(card, { security, user });
  };
  const help = t("email.server_hint");
  return new Setting(card, "server", t("email.server"), control, { help, relatedChanges });
}

/**
 * @param {Card} card
 * @param {import("../cards.js").Values} changes
 * @returns {import("../cards.js").Values} the changes that have a value and are not locked
 */
function keepEditable({ locked }, changes) {
  const entries = Object.entries(changes);
  return Object.fromEntries(entries.filter(([path, value]) => value && !locked.includes(path)));
}

/**
 * @param {Card} card
 * @param {HTMLElement} serverField
 */
function makeMailboxCard(card, serverField) {
  const sender = textControl({ ...NO_AUTOCORRECT, inputMode: "email", placeholder: "chat@shop.example" });
  /** @param {string | null} address is also the user name, unless the admin has entered another */
  const relatedChanges = (address) => {
    const { server, user, sender: previous } = card.values;
    const isUserName = server in PROVIDERS && (!user || user === previous);
    return isUserName ? keepEditable(card, { user: address }) : {};
  };
  const userField = settingField(card, "user", t("email.user"), textControl(NO_AUTOCORRECT), {
    help: t("email.user_hint"),
  });
  const securityField = settingField(card, "security", t("email.security"), securityControl(), {
    help: t("email.security_hint"),
  });
  const helpLink = externalLink(t("email.app_password_link"), "");
  const appHelp = make("span", "", t("email.app_password"), " ", helpLink);
  const otherHelp = make("span", "", t("email.password_hint"));
  const help = make("span", "", appHelp, otherHelp);
  const passwordField = makePasswordField(card, "server", t("email.password"), help);
  const element = formCard(
    t("email.sign_in"),
    settingField(card, "sender", t("email.sender"), sender, { relatedChanges }),
    passwordField,
    advanced(securityField),
  );
  return { element, securityField, layOut };

  /** @param {string} [helpUrl] of a known provider, whose server and user name are folded away */
  function layOut(helpUrl) {
    appHelp.hidden = !helpUrl;
    otherHelp.hidden = !appHelp.hidden;
    if (helpUrl) helpLink.href = helpUrl;
    const next = helpUrl ? securityField : passwordField;
    if (userField.nextSibling !== next) next.before(serverField, userField);
  }
}

/** @param {string} intro */
export function makeSendingCard(intro) {
  const card = getCard("mail");
  const delay = menuControl(DELAYS_S, formatSeconds);
  const url = textControl({ ...NO_AUTOCORRECT, inputMode: "url" });
  const fallbackHelp = { help: t("email.fallback_hint") };
  return formCard(
    t("email.sending"),
    hint(intro),
    settingField(card, "after_s", t("email.delay"), delay, { help: t("email.delay_hint") }),
    advanced(
      settingField(card, "name", t("email.name"), textControl(), fallbackHelp),
      settingField(card, "colour", t("website.colour"), colourControl(), fallbackHelp),
      settingField(card, "url", t("email.url"), url, { help: t("email.url_hint") }),
    ),
  );
}

/**
 * @param {Card} card
 * @param {HTMLElement} securityField
 */
function makeTestCard(card, securityField) {
  const recipient = input({ type: "email", autocomplete: "email", required: true });
  const [statusLine, result] = [liveRegion(), liveRegion()];
  const localWarning = hint(t("email.local"));
  const sendButton = button(t("email.send_test"), sendTest, "");
  const form = make("div", "form-stack", new Field(t("email.to"), recipient).element);
  form.append(row(sendButton), result, localWarning);
  recipient.addEventListener("keydown", ({ key }) => key === "Enter" && sendButton.click());
  card.watch(() => {
    const { server, sender, url } = card.values;
    const state = isServerComplete(card) ? "email.set_up" : "email.no_password";
    const fallback = canSendMail() ? "email.through_mailbox" : "email.off";
    setText(statusLine, t(server && sender ? state : fallback));
    recipient.defaultValue = sender ?? "";
    form.hidden = !server;
    localWarning.hidden = !IS_LOCALHOST || Boolean(url);
  });
  return formCard(t("email.test"), statusLine, makeHealthLine("mail", card), form);

  async function sendTest() {
    if (!(await saveAll())) return setText(result, t("test.unsaved"));
    if (!recipient.reportValidity()) return;
    result.replaceChildren(hint(t("test.sending")));
    const body = { to: recipient.value, language: currentLanguage() };
    try {
      const outcome = await request("/api/mail/test", body, TEST_TIMEOUT_MS);
      result.replaceChildren(makeTestResult(outcome, body.to, securityField));
    } catch (error) {
      result.replaceChildren(make("p", "problem", describeProblem(error)));
    }
    await reloadHealth();
  }
}

/**
 * @param {Parameters<typeof makeDeliveryResult>[0] & {causeCode?: string | null}} outcome
 * @param {string} address
 * @param {HTMLElement} securityField
 */
function makeTestResult(outcome, address, securityField) {
  const { ok, status, reason, causeCode } = outcome;
  if (ok) return makeDeliveryResult({ ok, response: "" }, t("email.test_sent", { address }));
  if (causeCode === "no_starttls") {
    const showSetting = () => {
      securityField.closest("details")?.setAttribute("open", "");
      /** @type {HTMLElement | null} */ (securityField.querySelector(":checked"))?.focus();
    };
    const result = makeDeliveryResult({ ok, response: "" }, t("email.no_encryption"));
    result.append(row(button(t("email.security"), showSetting)));
    return result;
  }
  return makeDeliveryResult(outcome, reason ? undefined : explainMailStatus(status));
}
