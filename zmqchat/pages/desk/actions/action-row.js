/**
 * The actions above the open conversation and beside "Send", and their menus.
 *
 * Each command is one button, which shortcuts click by its id, also inside a closed menu. If CSS
 * hides a button for lack of space, a menu shows its stand-in, an item with `data-for`. If the button
 * is in a menu itself, `data-beside` names the button of that menu.
 */

import { staffName } from "../../shell/staff-name.js";
import { updateAvatar } from "../../ui/avatar.js";
import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { Menu } from "../../ui/menu.js";
import {
  assign,
  changeCase,
  markDone,
  markNoAnswerNeeded,
  markUrgent,
  sendAndDone,
  sendAndSnooze,
  snooze,
  SPAM,
  submitAction,
  unassign,
} from "./case-actions.js";
import {
  actionPause,
  answerGuard,
  chat,
  currentCase,
  details,
  entries,
  isReadOnly,
  renderers,
  roster,
  team,
  typingTracker,
} from "../components.js";
import { answerChanged, noteChanged } from "../state/signals.js";
import { chooseReopening, offersSpam } from "./action-rules.js";
import { showDuplicateItems } from "./duplicates.js";
import { trackTakeover } from "./takeover.js";
import { usesMail } from "../conversation/channels.js";
import { answerSomebodyElse, canRedirect } from "../mail/other-customer.js";
import { InternalTextGuard } from "../writing/internal-text.js";
import { getDraftChannel, lacksRecipient } from "../mail/threads.js";
import { getObstacle } from "../conversation/allowance.js";
import { maySendToSender } from "../writing/notice.js";
import { maySendOnRoute, watchRoute } from "../writing/route-guard.js";
import { getScheduled } from "../writing/scheduled-list.js";
import { openSendLaterPanel } from "../writing/send-later-panel.js";
import { isSeparate } from "../letters/open-letter.js";

const button = (/** @type {string} */ id) => byId(id, HTMLButtonElement);
const [assignButton, snoozeButton, done, take, wait, urgent, more] = [
  "case-assign",
  "case-snooze",
  "case-done",
  "case-take",
  "case-wait",
  "case-urgent",
  "case-more",
].map(button);
const [sendMore, sendDone, sendSnooze] = ["send-more", "send-done", "send-snooze"].map(button);

export function activateActionRow() {
  // Toggle buttons use the last rendered state, because that is what the agent saw when clicking.
  let shownCase = currentCase();
  const menu = makeMenu(more, "case-menu", () => showDuplicateItems(button("case-spam-item")));
  renderers.push(() => {
    // An item must not turn into its opposite under the pointer because a colleague was faster.
    if (!menu.element.open || shownCase === null) render((shownCase = currentCase()));
  });
  menu.element.addEventListener("close", () => render((shownCase = currentCase())));
  onClick(assignButton, () => assign(anchorFor(assignButton)));
  onClick(snoozeButton, () =>
    shownCase?.snoozed ? changeCase("unsnooze") : snooze(anchorFor(snoozeButton)),
  );
  onClick(done, () => (shownCase?.status === "done" ? changeCase(chooseReopening(shownCase, entries.isSpam).act) : markDone()));
  makeMenu(button("case-done-more"), "done-menu", () => showDuplicateItems(button("case-spam")));
  onClick(button("case-spam"), () => submitAction(SPAM));
  onClick(button("case-other-customer"), () => answerSomebodyElse());
  onClick(button("case-no-answer"), markNoAnswerNeeded);
  onClick(take, () => (team?.isMine(shownCase) ? unassign() : changeCase("take")));
  onClick(wait, () => changeCase("wait"));
  onClick(urgent, () => (shownCase?.urgent ? changeCase("not_urgent") : markUrgent()));
  onClick(button("mention-next"), () => button("case-next").click());
  renderers.push(showColleagueNotice);
  answerChanged.subscribe(showColleagueNotice);
  renderers.push(() => answerGuard.dropOutdated());
  noteChanged.subscribe(() => answerGuard.dropOutdated());
  makeMenu(button("tools-more"), "tools-menu");
  activateSendMenu();
  watchComposer();
}

/**
 * @param {HTMLElement} opener
 * @param {string} id
 * @param {() => void} [onOpen]
 */
function makeMenu(opener, id, onOpen) {
  const list = byId(id, HTMLElement);
  const standIns = [...list.querySelectorAll("button")].filter(({ dataset }) => dataset.for);
  const original = (/** @type {HTMLElement} */ item) => button(item.dataset.for ?? "");
  for (const item of standIns) item.addEventListener("click", () => original(item).click());
  let conversation = chat.name;
  const menu = new Menu(opener, list, () => {
    conversation = chat.name;
    for (const item of standIns) {
      const { hidden, disabled } = original(item);
      const { offsetParent } = item.dataset.beside ? button(item.dataset.beside) : original(item);
      item.hidden = hidden || disabled || offsetParent !== null;
    }
    onOpen?.();
  });
  renderers.push(() => conversation !== chat.name && menu.element.open && menu.close());
  return menu;
}

function activateSendMenu() {
  getScheduled(); // starts the list
  makeMenu(sendMore, "send-menu");
  onClick(sendDone, sendAndDone);
  onClick(sendSnooze, () => sendAndSnooze(sendMore));
  onClick(button("send-later"), () => {
    chat.composer.focus(); // the focus returns here when the panel closes
    openSendLaterPanel(sendMore);
  });
}

function watchComposer() {
  const internalText = new InternalTextGuard();
  let hadContent = false;
  chat.composer.hooks = {
    maySend: () => {
      if (actionPause.blocksSending || chat.composer.isBroken) return false;
      if (isSeparate()) return internalText.maySend();
      if (lacksRecipient()) {
        answerSomebodyElse();
        return false;
      }
      const colleague = typingTracker.get(chat.name).find(({ user, typing }) => typing && user !== chat.name);
      // For a letter, the node decides whether a colleague was first.
      const isFirst = () => chat.composer.letter !== null || answerGuard.maySend(chat.name, colleague?.displayName);
      return internalText.maySend() && isFirst() && maySendOnRoute() && maySendToSender();
    },
    onChanged: () => {
      internalText.reset();
      watchRoute();
      enableSending();
      answerChanged.emit();
      if (isSeparate()) return;
      if (hadContent && !chat.composer.hasContent) answerGuard.reset(chat.name);
      hadContent = chat.composer.hasContent;
    },
  };
}

function enableSending() {
  const isAnswer = !isSeparate();
  const canSend = chat.composer.hasContent && (!isAnswer || getObstacle(getDraftChannel()) === null || lacksRecipient());
  button("send").disabled = sendMore.disabled = !canSend;
  sendDone.disabled = !canSend || !isAnswer;
  sendSnooze.disabled = sendDone.disabled || snoozeButton.disabled;
}

function showColleagueNotice() {
  setText(byId("answered-earlier", HTMLElement), trackTakeover() || describeEarlierAnswer());
}

/** An urgent conversation waits even if it has an answer, so a second agent might repeat that. */
function describeEarlierAnswer() {
  const current = currentCase();
  const newest = current?.urgent && current.waitingSince ? roster.summary(chat.name ?? "").newest : null;
  const author = newest && !newest.withdrawn && team?.others.find(({ displayName }) => displayName === newest.agent);
  return author ? t("composer.urgent_answered", { name: staffName(author.displayName) }) : "";
}

/** @param {import("../../client/protocol.js").Case | null} current */
function render(current) {
  for (const id of ["copy-link", "details"]) button(id).hidden = chat.name === null;
  const isLocked = current === null || isReadOnly;
  for (const action of [snoozeButton, done, wait, urgent]) action.hidden = isLocked;
  assignButton.hidden = take.hidden = isLocked || team === null;
  button("case-done-more").hidden = button("case-no-answer").hidden = isLocked || current.status === "done";
  button("case-spam").hidden = button("case-no-answer").hidden || !offersSpam(chat.name);
  const spamHint = usesMail(chat.name) ? details.ownContact && t("case.spam_hint") : t("case.spam_chat_hint");
  button("case-other-customer").hidden = !canRedirect();
  if (current === null) return;
  const isDone = current.status === "done";
  snoozeButton.disabled = isDone;
  enableSending();
  wait.disabled = isDone || current.waitingSince !== null;
  done.classList.toggle("reopens", isDone);
  const assignee = showAssignee(current);
  const texts = {
    "case-assign-text": assignee || t("case.assign"),
    "case-assign-detail": assignee,
    "case-snooze-text": t(current.snoozed ? "case.unsnooze" : "case.snooze"),
    "case-snooze-item": t(current.snoozed ? "case.unsnooze" : "case.snooze_choose"),
    "case-done-text": t(isDone ? chooseReopening(current, entries.isSpam).text : "case.done"),
    "case-spam-hint": spamHint,
    "case-spam-item-hint": spamHint,
    "case-take-text": t(team?.isMine(current) ? "case.unassign" : "case.take"),
    "case-urgent-text": t(current.urgent ? "case.mark_not_urgent" : "case.mark_urgent"),
  };
  for (const [id, text] of Object.entries(texts)) setText(byId(id, HTMLElement), text);
}

/**
 * @param {import("../../client/protocol.js").Case} current
 * @returns {string} the assignee's name; "" if there is none
 */
function showAssignee(current) {
  const person = team?.getAssignee(current);
  const name = team?.isMine(current) ? t("message.you") : (team?.assigneeName(current) ?? "");
  const avatar = byId("case-avatar", HTMLElement);
  avatar.hidden = !person;
  if (person) updateAvatar(avatar, { ...person, account: person.user, displayName: staffName(person.displayName) });
  assignButton.setAttribute("aria-label", [name, t("case.assign")].filter(Boolean).join(", "));
  return name;
}

/**
 * Ignore the second click of a double click, which would reverse a toggle button.
 * @param {HTMLElement} target
 * @param {() => unknown} action
 */
function onClick(target, action) {
  target.addEventListener("click", ({ detail }) => detail > 1 || action());
}

/**
 * Return where to open a button's panel: at the button or, if it is hidden, at the menu.
 * @param {HTMLElement} target
 */
function anchorFor(target) {
  return target.offsetParent === null ? more : target;
}
