/**
 * The "E-mail" page: the mail server, the sender and a test message.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import {
  input,
  menuControl,
  segmentedControl,
  textControl,
  NO_AUTOCORRECT,
} from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { button, disclosure, formCard, hint, link, liveRegion, row } from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { request, TEST_TIMEOUT_MS } from "../../shell/forms/api.js";
import { getCard } from "../cards.js";
import { colourControl } from "../website/colour.js";
import { formatSeconds } from "../../shell/forms/formats.js";
import { makeHealthLine, reloadHealth } from "../health.js";
import { makePasswordField } from "../password-field.js";
import { describeProblem, makeDeliveryResult } from "../problems.js";
import { saveAll, settingField } from "../setting.js";

const DEFAULT_PORT = 587;
const DELAYS_S = [60, 300, 600, 1800, 3600];
/** @type {Record<string, string>} */
const SECURITY_BY_PORT = { 465: "tls", 587: "starttls" };

export function makeMailPage() {
  const card = getCard("mail");
  return {
    cards: [makeStatusCard(card), makeServerCard(card), makeSenderCard(card)],
    aside: makeTestCard(),
  };
}

export function canSendMail() {
  const { values, secret } = getCard("mail");
  const lacksPassword = values["user"] && !["stored", "file"].includes(secret);
  return Boolean(values["server"] && values["sender"] && !lacksPassword);
}

/** @param {Card} card */
function makeStatusCard(card) {
  const statusLine = liveRegion("state-line");
  card.watch(() => {
    const { server, sender } = card.values;
    const state = canSendMail() ? "email.set_up" : "email.no_password";
    statusLine.classList.toggle("state-line", !canSendMail());
    setText(statusLine, t(server && sender ? state : "email.off"));
  });
  return make("div", "form-card", makeHealthLine("mail", card), statusLine);
}

/** @param {Card} card */
function makeServerCard(card) {
  const server = textControl({ ...NO_AUTOCORRECT, placeholder: "smtp.shop.example:587" });
  const security = segmentedControl([
    ["starttls", "STARTTLS"],
    ["tls", "SSL/TLS"],
    ["none", t("email.unencrypted")],
  ]);
  /** @param {string | null} address */
  const relatedChanges = (address) => {
    const usualMode = SECURITY_BY_PORT[address?.match(/:(\d+)$/)?.[1] ?? DEFAULT_PORT];
    return usualMode && !card.locked.includes("security") ? { security: usualMode } : {};
  };
  const help = t("email.server_hint");
  return formCard(
    t("email.server_title"),
    settingField(card, "server", t("email.server"), server, { help, relatedChanges }),
    settingField(card, "security", t("email.security"), security, {
      help: t("email.security_hint"),
    }),
    settingField(card, "user", t("email.user"), textControl(NO_AUTOCORRECT)),
    makePasswordField(card, "server", t("email.password"), t("email.password_hint")),
  );
}

/** @param {Card} card */
function makeSenderCard(card) {
  const sender = textControl({
    ...NO_AUTOCORRECT,
    inputMode: "email",
    placeholder: "chat@shop.example",
  });
  const delay = menuControl(DELAYS_S, formatSeconds);
  const url = textControl({ ...NO_AUTOCORRECT, inputMode: "url" });
  const fallbackHelp = { help: t("email.fallback_hint") };
  return formCard(
    t("email.sender_title"),
    settingField(card, "sender", t("email.sender"), sender, {
      help: link(t("email.sender_hint"), "/settings/website"),
    }),
    settingField(card, "after_s", t("email.delay"), delay),
    disclosure(
      t("email.more"),
      settingField(card, "name", t("email.name"), textControl(), fallbackHelp),
      settingField(card, "colour", t("website.colour"), colourControl(), fallbackHelp),
      settingField(card, "url", t("email.url"), url, { help: t("email.url_hint") }),
    ),
  );
}

function makeTestCard() {
  const recipient = input({ type: "email", autocomplete: "email", required: true });
  const result = liveRegion();
  const sendButton = button(t("email.send_test"), async () => {
    if (!recipient.reportValidity()) return;
    if (!(await saveAll())) return setText(result, t("test.unsaved"));
    result.replaceChildren(hint(t("test.sending")));
    const body = { to: recipient.value, language: currentLanguage() };
    try {
      result.replaceChildren(
        makeDeliveryResult(await request("/api/mail/test", body, TEST_TIMEOUT_MS)),
      );
    } catch (error) {
      result.replaceChildren(make("p", "problem", describeProblem(error)));
    }
    await reloadHealth();
  });
  recipient.addEventListener("keydown", ({ key }) => key === "Enter" && sendButton.click());
  return formCard(
    t("email.test"),
    new Field(t("email.to"), recipient).element,
    row(sendButton),
    result,
  );
}
