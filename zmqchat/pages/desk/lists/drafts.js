/**
 * Lists the agent's own drafts of letters, and shows who else has one in the open conversation.
 *
 * @typedef {import("../letters/state/store.js").Letter} Letter
 */

import { plainText } from "../../chat/formatting/parse.js";
import { names } from "../../chat/session.js";
import { showLoadState } from "../../net/load-state.js";
import { button, iconButton } from "../../shell/forms/parts.js";
import { formatDueTime } from "../../shell/relative-time.js";
import { confirmDialog } from "../../ui/dialog.js";
import { byId, make, setText, truncate } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { KeyedList } from "../../ui/keyed-list.js";
import { Popover } from "../../ui/popover.js";
import { chat, lists, render, renderers, roster } from "../components.js";
import { joinParts } from "../conversation/channels.js";
import { describeProgram, isEditable, openLetter } from "../letters/open-letter.js";
import { letterStore } from "../letters/state/desk-store.js";
import { isDraft } from "../letters/state/store.js";
import { describeColleagueDrafts } from "./colleague-drafts.js";

const MAX_PREVIEW_CHARS = 120;

const opener = byId("drafts-open", HTMLButtonElement);
const colleagueLine = make("p");
const list = make("ul");
/** @type {KeyedList<Letter>} */
const rows = new KeyedList(list, { getKey: ({ id }) => id, make: makeRow, update: updateRow });
/** @type {Popover | null} */
let panel = null;

export function activateDrafts() {
  colleagueLine.id = "colleague-drafts";
  byId("answered-earlier", HTMLElement).before(colleagueLine);
  opener.addEventListener("click", openPanel);
  letterStore.onChange(render);
  renderers.push(show);
}

function show() {
  setText(colleagueLine, describeColleagueDrafts(chat.name ?? ""));
  const drafts = letterStore.list().filter(isDraft).filter(isEditable).reverse();
  opener.hidden = drafts.length === 0;
  setText(byId("drafts-count", HTMLElement), String(drafts.length));
  rows.show(panel ? drafts : []);
  if (panel === null) return;
  showLoadState(list, letterStore.resource, t("replies.drafts"));
  if (drafts.length > 0) return;
  panel.close();
  lists.focus();
}

function openPanel() {
  panel = new Popover({
    id: "drafts",
    title: t("replies.drafts"),
    anchor: opener,
    content: [list],
    onClose: () => {
      panel = null;
    },
  });
  show();
  list.querySelector("button")?.focus();
}

/** @param {Letter} letter */
function makeRow({ id }) {
  const open = button("", () => openDraft(id), "quiet");
  open.id = `draft-${id}`;
  open.classList.add("draft", "inset");
  open.append(make("bdi", "to"), make("bdi"), make("bdi", "words"), make("small"));
  const discard = iconButton("erase", t("new_mail.discard"), () => discardDraft(id));
  discard.setAttribute("aria-describedby", open.id);
  return make("li", "", open, discard);
}

/**
 * @param {HTMLElement} item
 * @param {Letter} letter
 */
function updateRow(item, letter) {
  const { kind, conversation, to, subject, msg, files } = letter.content;
  const customer = kind === "answer" && conversation ? names.get(conversation) : "";
  const words = plainText({ msg: truncate(msg, MAX_PREVIEW_CHARS), formatted: true });
  const texts = [
    to || customer || t(kind === "forward" ? "letter.forward" : "new_mail.title"),
    subject || (conversation ? roster.summary(conversation).subject : t("email.no_subject")),
    words || joinParts(...files.map(({ name }) => name)),
    joinParts(describeProgram(letter), describeExpiry(letter)),
  ];
  for (const [index, line] of [...item.querySelectorAll(".draft > *")].entries()) {
    setText(/** @type {HTMLElement} */ (line), texts[index] ?? "");
  }
}

/** @param {Letter} letter */
function describeExpiry({ expiresAt }) {
  if (expiresAt === null) return t("drafts.local");
  return t("drafts.kept_until", { time: formatDueTime(new Date(expiresAt)) });
}

/** @param {string} id */
function openDraft(id) {
  panel?.close();
  openLetter(id);
}

/** @param {string} id */
async function discardDraft(id) {
  const labels = { yes: t("new_mail.discard"), no: t("message.cancel"), isDestructive: true };
  if (!(await confirmDialog(t("new_mail.discard_question"), labels))) return;
  letterStore.discard(id);
  show();
  list.querySelector("button")?.focus();
}
