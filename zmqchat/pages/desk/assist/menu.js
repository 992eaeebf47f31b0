/** The "Assist" menu and its commands. They exist only while a language model is connected. */

import { names } from "../../chat/session.js";
import { getConnected } from "../../shell/connected.js";
import { byId, coalesce, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { languageName } from "../../ui/languages.js";
import { Menu, makeMenuItem } from "../../ui/menu.js";
import { chat, isReadOnly, renderers } from "../components.js";
import { isSeparate } from "../letters/open-letter.js";
import { answerChanged, conversationOpened, letterChanged, noteChanged } from "../state/signals.js";
import { draftAnswer, getAnswerLanguage, summarise, translateAnswer } from "./actions.js";
import { showAssistNotice } from "./notice.js";
import { translations } from "./translations.js";

const [opener, field] = [byId("assist", HTMLButtonElement), byId("text", HTMLTextAreaElement)];
const hasMessages = () => chat.messages.length > 0;

const ACTIONS = [
  {
    id: "assist-messages",
    icon: "translate",
    text: () =>
      t(translations.isOn ? "assist.stop" : "assist.messages", {
        name: names.get(chat.name ?? ""),
      }),
    run: () => translations.toggle(),
    when: () => translations.isOn || translations.isAvailable,
  },
  {
    id: "assist-answer",
    icon: "translate",
    text: nameTranslation,
    run: translateAnswer,
    when: () => field.value.trim() !== "",
  },
  {
    id: "assist-draft",
    icon: "edit",
    text: () => t("assist.draft"),
    run: draftAnswer,
    when: hasMessages,
  },
  {
    id: "assist-summary",
    icon: "note-mode",
    text: () => t("assist.summary"),
    run: summarise,
    when: hasMessages,
  },
];

/** @type {import("../search/commands.js").Row[]} */
export const ASSIST_COMMANDS = ACTIONS.map((action) => ({
  ...action,
  detail: () => `${t("assist.title")} · ${getConnected("assist")?.host}`,
  when: () => !opener.hidden && !opener.disabled && action.when(),
}));

export function activateAssist() {
  const menu = new Menu(opener, byId("assist-menu", HTMLElement), showItems);
  const showSoon = coalesce(show); // the fields are briefly empty while a conversation opens
  renderers.push(show);
  for (const signal of [answerChanged, letterChanged, noteChanged]) signal.subscribe(showSoon);
  conversationOpened.subscribe(() => menu.close());
}

function show() {
  opener.hidden = !getConnected("assist") || isReadOnly || isSeparate();
  showAssistNotice();
}

function showItems() {
  const items = ACTIONS.map(({ id, icon, text, run, when }) =>
    Object.assign(makeMenuItem(icon, text(), run), { id, disabled: !when() }),
  );
  byId("assist-items", HTMLElement).replaceChildren(...items);
  const host = getConnected("assist")?.host ?? "";
  setText(byId("assist-host", HTMLElement), t("assist.host", { host }));
}

function nameTranslation() {
  const tag = getAnswerLanguage();
  return tag ? t("assist.answer_into", { language: languageName(tag) }) : t("assist.answer");
}
