/** The panels for choosing a language, and for reading a draft's source. */

import { api } from "../../chat/session.js";
import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { button } from "../../shell/forms/parts.js";
import { fetchReplies } from "../../shell/replies/library.js";
import { toMessage } from "../../shell/replies/reply-text.js";
import { renderFormatted } from "../../chat/formatting/render.js";
import { byId, make } from "../../ui/dom.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { knownLanguages } from "../../ui/languages.js";
import { Popover } from "../../ui/popover.js";
import { makeField } from "../actions/action-panel.js";
import { chooseLanguage } from "../writing/reply-language.js";

/**
 * @param {string | undefined} current
 * @param {(tag: string) => void} onChosen
 */
export function openLanguagePanel(current, onChosen) {
  const options = knownLanguages().map(({ tag, name }) => new Option(name, tag));
  const select = make("select", "", ...options);
  select.value = current ?? "";
  select.value ||= currentLanguage();
  const choose = () => {
    popover.close();
    onChosen(select.value);
  };
  const footer = make(
    "div",
    "popover-foot",
    make("span"),
    button(t("assist.translate"), choose, ""),
  );
  const popover = new Popover({
    id: "assist-language",
    title: t("assist.answer"),
    ...atNotice(),
    content: [makeField(t("details.language"), select), footer],
    focus: select,
  });
}

/** @param {import("./changes.js").Source} source */
export function openSource({ id, title }) {
  const body = Object.assign(make("div", "assist-source"), { dir: "auto", tabIndex: 0 });
  const replies = new Resource(() => fetchReplies(api), draw);
  new Popover({
    id: "assist-source",
    title,
    ...atNotice(() => replies.close()),
    content: [body],
    focus: body,
  });
  replies.open("");
  draw();

  function draw() {
    showLoadState(body, replies, title);
    if (!replies.data) return;
    const texts = replies.data.find(({ key }) => key === id)?.texts ?? {};
    const text = texts[chooseLanguage(texts, { message: "", language: currentLanguage() })];
    body.replaceChildren(text ? renderFormatted(toMessage(text)) : t("refused.not_found"));
  }
}

/** Open at the notice, so that the answer stays visible. */
function atNotice(cleanUp = () => {}) {
  const anchor = byId("assist-notice", HTMLElement);
  const onClose = () => {
    anchor.removeAttribute("aria-expanded");
    cleanUp();
  };
  return { anchor, onClose };
}
