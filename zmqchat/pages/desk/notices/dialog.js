/**
 * The dialog of "Write to all". The agent writes the text, and then sees who gets it, and an example.
 *
 * @typedef {import("./sender.js").Recipient} Recipient
 */

import { renderFormatted } from "../../chat/formatting/render.js";
import { names, usesAccounts } from "../../chat/session.js";
import { toWellFormed } from "../../client/protocol.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { MAX_MESSAGE_BYTES } from "../../compose/limits.js";
import { describeError } from "../../net/failures.js";
import { openDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { formatList, isolate, t } from "../../ui/i18n.js";
import { whileSaving } from "../../ui/readiness.js";
import { showError } from "../../ui/toasts.js";
import { getCustomerChannel } from "../conversation/channels.js";
import { ownName } from "../writing/placeholders.js";
import { DRAFT } from "./sender.js";
import { countBytes, findTypos, listBlanks, MAX_CONVERSATIONS, makeMessage } from "./texts.js";

const REACH_TEXTS = /** @type {const} */ ({
  email: "notice.by_email",
  messenger: "notice.by_messenger",
  chat: "notice.chat_only",
});
const SKIP_TEXTS = /** @type {const} */ ({
  not_found: "notice.skip_not_found",
  blocked: "notice.skip_blocked",
  spam: "notice.skip_spam",
  duplicate: "notice.skip_duplicate",
  forward: "notice.skip_forward",
  same_person: "notice.skip_same_person",
  same_address: "notice.skip_same_address",
  complained: "notice.skip_complained",
  no_such_address: "notice.skip_no_such_address",
  unsubscribed: "notice.skip_unsubscribed",
  missing_value: "notice.skip_missing_value",
  no_recipient: "notice.skip_no_recipient",
  channel_off: "notice.skip_channel_off",
  window_closed: "notice.skip_window_closed",
  quota_used: "notice.skip_quota_used",
});

/**
 * @param {import("./sender.js").NoticeSender} sender
 * @param {string[]} conversations
 * @param {string[]} omitted the running chats, which "Select all" has left out
 * @param {() => void} onSent
 */
export function openNoticeDialog(sender, conversations, omitted, onSent) {
  if (conversations.length + omitted.length > MAX_CONVERSATIONS) {
    showError(t("notice.too_many", { most: MAX_CONVERSATIONS }));
    return;
  }
  const field = Object.assign(make("textarea"), { rows: 6, dir: "auto" });
  field.setAttribute("aria-label", t("notice.text"));
  const otherTexts = make("div", "notice-unsent");
  let textKey = DRAFT;
  /** @param {string} key in `sender.unsent` */
  const edit = (key) => {
    const { unsent } = sender;
    [textKey, field.value] = [key, unsent.get(key) ?? ""];
    unsent.delete(key);
    otherTexts.replaceChildren(
      ...[...unsent].map(([other, text]) => makeUnsent(other, text, edit)),
    );
    setText(problem, "");
    field.focus();
  };
  field.addEventListener("input", () => sender.save(textKey, field.value));
  const examples = { name: "{first name}", blank: "{?Plan}" };
  const hint = make("p", "edit-hint", t("notice.hint", examples));
  const writing = make("div", "", field, hint, otherTexts);
  const review = Object.assign(make("div", "notice-review"), { tabIndex: 0 });
  const problem = make("p", "problem");
  problem.setAttribute("role", "alert");
  const [back, next] = [make("button", "light"), make("button")];
  const title = make("h2", "", t("notice.title").replace(/…$/, ""));
  const include = make("button", "light", t("notice.include"));
  const answers = make("div", "answers", back, next);
  const dialog = make("dialog", "edit-dialog", title, writing, review, problem, answers);
  dialog.id = "notice-dialog";
  dialog.setAttribute("aria-label", t("notice.title"));

  /** @type {import("./sender.js").PendingNotice | null} null while the agent writes */
  let reviewed = null;
  let hasIncluded = false;
  /** @param {import("./sender.js").PendingNotice | null} notice */
  const show = (notice) => {
    reviewed = notice;
    const count = notice?.addressees.length;
    [writing.hidden, review.hidden] = [notice !== null, notice === null];
    setText(back, t(notice ? "notice.back" : "message.cancel"));
    setText(next, count === undefined ? t("notice.review") : t("notice.send", { count }));
    next.disabled = count === 0;
    (notice ? review : field).focus(); // a second Enter must not send
  };
  /** @type {string[]} */
  let knownTypos = [];
  /** Holds a text back once for each mistyped placeholder, since a notice cannot be undone. */
  const holdBack = () => {
    const typos = findTypos(field.value);
    const first = typos.find(({ typed }) => !knownTypos.includes(typed));
    if (!first) return false;
    knownTypos = [...new Set(typos.map(({ typed }) => typed))];
    setText(problem, t("notice.typo", { text: formatList(knownTypos.map(isolate)) }));
    field.focus();
    field.setSelectionRange(first.start, first.start + first.typed.length);
    return true;
  };
  const loadPreview = async () => {
    const [msg, { agent }] = [toWellFormed(field.value).trimEnd(), sender];
    if (msg === "") return field.focus();
    if (holdBack()) return;
    const key = textKey;
    const clientId = sender.chooseId(msg);
    const left = hasIncluded ? [] : omitted;
    const chosen = hasIncluded ? [...conversations, ...omitted] : conversations;
    const load = () => sender.preview(clientId, chosen, listBlanks(msg));
    const all = await whileSaving(dialog, load, [next]);
    if (!all || key !== textKey) return; // still loading, or another text was opened meanwhile
    const reached = all.filter(({ skipped }) => !skipped);
    const addressees = reached.map(toAddressee);
    const messages = addressees.map((one) => makeMessage(msg, agent, one));
    if (messages.some((one) => countBytes(one.msg) > MAX_MESSAGE_BYTES))
      return setText(problem, t("notice.failed", { reason: t("refused.message_too_large") }));
    const example = makeExample(reached[0], messages[0]);
    review.replaceChildren(
      ...example,
      ...makeRecipients(reached),
      ...makeSkipped(all, left, include),
    );
    const skippedCount = all.length + left.length - reached.length;
    show({ clientId, msg, agent, addressees, skippedCount });
  };
  const preview = () =>
    loadPreview().catch((error) => {
      rethrowUnexpected(error);
      setText(problem, describeError(error));
    });

  back.addEventListener(
    "click",
    ({ detail }) => detail > 1 || (reviewed ? show(null) : dialog.close()),
  );
  next.addEventListener("click", async ({ detail }) => {
    if (detail > 1 || !dialog.open) return; // a double click must not skip the preview
    setText(problem, "");
    if (reviewed) {
      sender.submit(textKey, reviewed);
      dialog.close();
      onSent();
      return;
    }
    await preview();
  });
  include.addEventListener("click", () => {
    hasIncluded = true;
    preview();
  });
  dialog.addEventListener("keydown", (event) => event.stopPropagation()); // no page shortcuts
  openDialog(dialog);
  const { unsent } = sender;
  edit(unsent.has(DRAFT) ? DRAFT : ([...unsent.keys()].at(-1) ?? DRAFT));
  show(null);
}

/**
 * @param {string} key
 * @param {string} text
 * @param {(key: string) => void} edit
 */
function makeUnsent(key, text, edit) {
  const button = make("button", "light", t("message.edit"));
  button.addEventListener("click", ({ detail }) => detail > 1 || edit(key));
  const label = make("small", "", t(key === DRAFT ? "notice.draft" : "notice.returned"));
  return make("p", "", make("span", "", label, make("bdi", "", text)), button);
}

/**
 * @param {Recipient} recipient
 * @returns {import("./texts.js").Addressee}
 */
function toAddressee({ conversation, displayName = "", addresses = [], values = {} }) {
  const isChosen = !usesAccounts && !getCustomerChannel(conversation); // she has typed her account
  const name = ownName(displayName, [isChosen ? "" : conversation, ...addresses]);
  return { conversation, name, values };
}

/**
 * @param {Recipient | undefined} recipient
 * @param {import("./texts.js").NoticeMessage} message
 */
function makeExample(recipient, message) {
  if (!recipient) return [];
  const text = message.formatted ? renderFormatted(message.msg) : message.msg;
  return [
    make("h3", "", t("notice.example", { name: recipient.displayName ?? "" })),
    Object.assign(make("blockquote", "", text), { dir: "auto" }),
  ];
}

/**
 * Count the recipients by how the notice reaches them. Each count unfolds to their names.
 * @param {Recipient[]} reached
 */
function makeRecipients(reached) {
  return Object.entries(REACH_TEXTS).flatMap(([kind, key]) => {
    const items = reached
      .filter(({ reach }) => reach === kind)
      .map(({ conversation, displayName, addresses = [] }) => {
        const parts = new Set([displayName || conversation, ...addresses]);
        return make("li", "", [...parts].map(isolate).join(" · "));
      });
    const summary = make("summary", "", t(key, { count: items.length }));
    return items.length > 0 ? make("details", "", summary, make("ul", "", ...items)) : [];
  });
}

/**
 * @param {Recipient[]} all
 * @param {string[]} omitted
 * @param {HTMLElement} include the button that adds them
 */
function makeSkipped(all, omitted, include) {
  const liveNames = omitted.map((name) => names.get(name));
  /** @type {Map<import("../../ui/i18n.js").Key, string[]>} */
  const skipped = new Map(liveNames.length > 0 ? [["notice.skip_live", liveNames]] : []);
  for (const { conversation, displayName, skipped: reason } of all) {
    const key = reason && SKIP_TEXTS[reason];
    if (key) skipped.set(key, [...(skipped.get(key) ?? []), displayName || conversation]);
  }
  if (skipped.size === 0) return [];
  const count = [...skipped.values()].flat().length;
  const rows = [...skipped].flatMap(([key, customers]) => {
    const button = key === "notice.skip_live" ? make("p", "", include) : "";
    return [make("dt", "", t(key)), make("dd", "", formatList(customers.map(isolate)), button)];
  });
  return [make("h3", "", t("notice.not_sent_to", { count })), make("dl", "", ...rows)];
}
