/**
 * The switch of channel above the message field, and the hints below it. They are absent while the
 * chat, or e-mail, is the only way to the customer.
 *
 * @typedef {import("../conversation/channels.js").Channel} Channel
 */

import { names } from "../../chat/session.js";
import { describeError } from "../../net/failures.js";
import { kindIcon, kindName } from "../../shell/channel-kinds.js";
import { byId, icon, make, replaceElement, setText } from "../../ui/dom.js";
import { formatList, isolate, t } from "../../ui/i18n.js";
import { Menu, makeMenuItem } from "../../ui/menu.js";
import { showError } from "../../ui/toasts.js";
import { chat, delivery, details, person, presence, renderers } from "../components.js";
import { getCustomerChannel, isUnproven, joinParts } from "../conversation/channels.js";
import { listDuplicateCopies } from "../conversation/one-history.js";
import { canWriteMail } from "../mail/mail-menu.js";
import { getDraftChannel, lacksRecipient } from "../mail/threads.js";
import { getObstacle } from "../conversation/allowance.js";
import { MAX_COPIES } from "../letters/address-field.js";
import { carryAnswer, fetchFiles } from "../letters/carry.js";
import { updateEditor, writeMail } from "../letters/open-letter.js";
import { showNotice } from "./notice.js";
import { acceptRoute, watchRoute } from "./route-guard.js";
import { offerTemplate } from "./template-offer.js";

const opener = byId("route", HTMLButtonElement);

export function activateRouteMenu() {
  const list = byId("route-menu", HTMLElement);
  let conversation = chat.name;
  const menu = new Menu(opener, list, () => {
    conversation = chat.name;
    list.replaceChildren(...makeItems());
  });
  renderers.push(render, showNotice, watchRoute, () => conversation !== chat.name && menu.element.open && menu.close());
}

/**
 * List who gets no copy, although the answered mail, or another unanswered one, named them.
 * @param {Channel} channel
 */
export function listOffered({ threads, replyRoute, to, copies, offeredCopies }) {
  const answer = chat.messages.filter(({ agent, withdrawn, interim }) => agent !== null && !withdrawn && !interim).at(-1);
  const parts = threads.find((thread) => thread.parts.some((one) => one.replyRoute === replyRoute))?.parts ?? [];
  const unanswered = parts.filter(({ seqs }) => seqs[0] > (answer?.seq ?? 0));
  const named = [
    ...offeredCopies,
    ...unanswered.flatMap((part) => [...part.copies, ...part.offeredCopies]),
    ...listDuplicateCopies(answer?.createTime ?? ""),
  ];
  const offered = new Set(named.map((address) => address.toLowerCase()));
  for (const address of [to, ...copies]) offered.delete(address.toLowerCase());
  return [...offered].slice(0, Math.max(offeredCopies.length, MAX_COPIES));
}

function render() {
  const channel = getDraftChannel();
  const active = channel?.active ? channel : null;
  const kind = active?.kind ?? getCustomerChannel(chat.name);
  const [symbol, label] = /** @type {HTMLElement[]} */ ([...opener.children]);
  const hasOneWay = kind === "email" ? !channel?.canUseChat : kind === "" && channel === null;
  opener.hidden = hasOneWay && person.linked.length === 0;
  opener.setAttribute("aria-label", t("route.choose", { channel: kindName(kind) }));
  replaceElement(symbol, kindIcon(kind));
  setText(label, kindName(kind));
  const { classList } = byId("composer", HTMLElement);
  classList.toggle("has-route", !opener.hidden);
  classList.toggle("plain-text", active?.capabilities.formatting === false);
  offerTemplate(active);
  offerMail(getObstacle(active) !== null && !lacksRecipient());
}

/** @param {boolean} isNeeded whether the channel accepts no answer */
function offerMail(isNeeded) {
  const hint = byId("route-by-mail", HTMLElement);
  const linked = person.linked.find(({ channel }) => channel === "email");
  hint.hidden = !(isNeeded && (linked || (details.email && canWriteMail())));
  /** @type {HTMLElement} */ (hint.firstElementChild).onclick = () =>
    linked ? answerIn(linked.conversation) : writeMail({ to: details.email, msg: chat.composer.text });
}

function makeItems() {
  const [name, channel] = [chat.name ?? "", getDraftChannel()];
  const use = (/** @type {boolean} */ active) => () => {
    chat.composer.focus();
    if (channel && active !== channel.active) changeRoute(name, { active }).catch((e) => showError(describeError(e)));
  };
  const canUseChat = channel?.canUseChat ?? getCustomerChannel(name) === "";
  const linked = person.linked.map((other) => {
    const { conversation, channel: kind, address } = other;
    const warning = isUnproven(other, channel) && t("route.not_proved");
    const detail = kind ? joinParts(isolate(address), other.subject) : joinParts(describeChat(conversation), warning);
    return makeChoice(kind, detail, false, () => answerIn(conversation));
  });
  return [
    ...(channel ? [makeChoice(channel.kind, describeRecipients(channel), channel.active, use(true))] : []),
    ...(canUseChat ? [makeChoice("", describeChat(name), !channel?.active, use(false))] : []),
    ...linked,
  ];
}

/** @param {Channel} channel */
function describeRecipients({ kind, name, to, handle, copies }) {
  const copied = copies.length > 0 && t("delivery.copied", { copies: formatList(copies) });
  const sender = name && name !== kindName(kind) && t("route.from", { address: name });
  return joinParts(isolate(handle || to), copied, sender);
}

/** @param {string} conversation */
function describeChat(conversation) {
  const name = names.get(conversation);
  return presence.people.has(conversation) ? t("delivery.here", { name }) : t("route.left", { name });
}

/**
 * @param {string} kind
 * @param {string} detail
 * @param {boolean} isChosen
 * @param {() => unknown} action
 */
function makeChoice(kind, detail, isChosen, action) {
  const item = makeMenuItem("chat", kindName(kind), action);
  replaceElement(item.children[0], kindIcon(kind));
  item.lastElementChild?.append(make("small", "", detail));
  item.setAttribute("role", "menuitemradio");
  item.setAttribute("aria-checked", String(isChosen));
  if (isChosen) item.append(icon("done"));
  return item;
}

/**
 * @param {string} conversation
 * @param {{active: boolean}} change
 */
async function changeRoute(conversation, change) {
  await delivery.changeChannel(conversation, change);
  updateEditor();
  acceptRoute(conversation);
}

/** @param {string} conversation a linked one, which takes over the draft */
async function answerIn(conversation) {
  const source = chat.name;
  const files = await fetchFiles().catch((error) => void showError(describeError(error)));
  if (files && chat.name === source) carryAnswer(conversation, files);
}
