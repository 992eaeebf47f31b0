/**
 * The page of a mailbox: its health, options, aliases and sender rules, pausing and removal.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { attempt, enqueue } from "../../shell/forms/api.js";
import { switchControl, textControl, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { button, formCard, hint, liveRegion, row } from "../../shell/forms/parts.js";
import { CHANNELS_PATH } from "../../shell/settings-menu.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, makeAddress } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCards } from "../cards.js";
import { assessMailbox, makeHealthCell } from "../channels/channel-health.js";
import { canSendMail, makeSendingCard } from "../channels/mail.js";
import { listRoutingControls } from "../channels/routing.js";
import { watchHealth } from "../health.js";
import { advanced, navigate, settingField } from "../setting.js";
import { makeAliasesCard } from "./aliases.js";
import { ConnectPage } from "./connect.js";
import { signatureControl, threadsControl } from "./controls.js";
import { makeForwardingCard } from "./forwarding.js";
import { mailboxPath } from "./links.js";
import { resumeSignIn } from "./microsoft.js";
import { describeProvider } from "./presets.js";
import { makeSenderRulesCard } from "./sender-rules.js";

/** @returns {import("../settings.js").Page} */
export function makeMailboxPage() {
  const signsIn = resumeSignIn();
  const query = new URLSearchParams(location.search);
  const cards = getCards("mailbox");
  // "Set up e-mail" continues with a mailbox that is still off.
  const card =
    query.has("id") || query.has("view")
      ? cards.find(({ item }) => item === query.get("id"))
      : cards.find(({ values }) => !values["enabled"]);
  if (card && !query.has("view")) return makeOverview(card);
  const page = new ConnectPage(card);
  if (card && query.get("view") === "test") queueMicrotask(() => page.test(signsIn));
  return page;
}

/** @param {Card} card */
function makeOverview(card) {
  const { item, values } = card;
  const columns = [
    make("div", "form-stack", makeAnswersCard(card), makeOptionsCard(card), makeSendingCard(t("mailbox.letters_hint"))),
    make("div", "form-stack", makeAliasesCard(card), makeSenderRulesCard(item)),
  ];
  const test = () => navigate(mailboxPath(item, "test"));
  return {
    cards: [
      makeSummary(card),
      ...(values["imap_server"] ? [] : [makeForwardingCard(card)]),
      make("div", "mailbox-columns", ...columns),
    ],
    actions: [
      values["enabled"] ? button(t("mail_test.again"), test, "quiet") : button(t("mailbox.resume"), test, ""),
      button(t("email.change"), () => navigate(mailboxPath(item, "edit"))),
    ],
  };
}

/** @param {Card} card */
function makeSummary(card) {
  const address = make("strong", "", makeAddress(card.values["address"]));
  const provider = hint(describeProvider(card.values));
  const name = make("div", "", hint(t("mailbox.title")), address, provider);
  const receiving = makeDirection(card, "mailbox", t("mailbox.receiving"));
  const cells = make("div", "channel-summary", name, receiving, makeDirection(card, "mail", t("mailbox.sending")));
  return make("div", "form-card", cells);
}

/**
 * @param {Card} card
 * @param {string} kind of its service
 * @param {string} label
 */
function makeDirection(card, kind, label) {
  const { element, show } = makeHealthCell(label);
  watchHealth((services) => show(assessMailbox(card, services, [kind])));
  return element;
}

/** @param {Card} card */
function makeAnswersCard(card) {
  const sentFolder = settingField(card, "sent_folder", t("mailbox.sent_folder"), switchControl(), {
    help: t("mailbox.sent_folder_hint"),
  });
  return formCard(
    t("mailbox.answers"),
    settingField(card, "signature", t("mailbox.signature"), signatureControl(), {
      help: t("mailbox.signature_hint", { agent: "{agent}" }),
    }),
    settingField(card, "away_reply", t("messenger.away_reply"), switchControl(), {
      help: `${t("messenger.away_reply_hint")} ${t("mailbox.away_hint")}`,
    }),
    settingField(card, "ask_for_rating", t("mailbox.rating"), switchControl(), {
      help: t("mailbox.rating_hint", { button: t("composer.send_done") }),
    }),
    ...(card.values["imap_server"] ? [sentFolder] : []),
  );
}

/** @param {Card} card */
function makeOptionsCard(card) {
  const errorLabel = liveRegion("problem", "alert");
  const pauseButton = button(t("mailbox.pause"), () => attempt(errorLabel, () => pause(card)));
  pauseButton.hidden = !card.values["enabled"] || card.locked.includes("enabled");
  const removeButton = button(t("mailbox.remove"), () => attempt(errorLabel, () => remove(card)), "quiet");
  const threads = settingField(card, "conversation_per", t("mailbox.threads"), threadsControl(), {
    help: t("mailbox.threads_hint"),
  });
  const offersThreads = card.values["conversation_per"] === "sender";
  return formCard(
    t("mailbox.title"),
    ...(offersThreads ? [threads] : []),
    ...listRoutingControls(card.values).map((routing) => settingField(card, ...routing)),
    row(pauseButton, card.inFile ? hint(t("form.locked")) : removeButton),
    errorLabel,
    advanced(
      settingField(card, "trusted_server", t("mailbox.checking_server"), textControl(NO_AUTOCORRECT), {
        help: t("mailbox.trust_hint"),
      }),
      settingField(card, "plus_addressing", t("mailbox.plus"), switchControl()),
      ...(offersThreads ? [] : [threads]),
    ),
  );
}

/** @param {Card} card */
async function pause(card) {
  const question = t(card.values["imap_server"] ? "mailbox.pause_question" : "mailbox.pause_forwarded");
  if (!(await confirm(card, question, t("mailbox.pause")))) return;
  await enqueue(() => card.save({ enabled: false }));
  await navigate(mailboxPath(card.item));
}

/** @param {Card} card */
async function remove(card) {
  if (!(await confirm(card, t("mailbox.remove_question"), t("mailbox.remove")))) return;
  await enqueue(() => card.delete());
  await navigate(CHANNELS_PATH);
}

/**
 * @param {Card} card
 * @param {string} question
 * @param {string} yes
 */
function confirm(card, question, yes) {
  const text = canSendMail(card) || !canSendMail() ? question : `${question}\n\n${t("mailbox.last_sender")}`;
  return confirmDialog(text, { title: card.values["address"], yes, no: t("form.cancel") });
}
