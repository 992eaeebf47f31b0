/** The panels for choosing a language, and for reading a draft's source. */

import { api } from "../../chat/session.js";
import { describeError } from "../../net/failures.js";
import { button } from "../../shell/forms/parts.js";
import { toMessage } from "../../shell/replies/reply-text.js";
import { renderFormatted } from "../../chat/formatting/render.js";
import { byId, make, setText } from "../../ui/dom.js";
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
export async function openSource({ id, title }) {
  const body = Object.assign(make("div", "assist-source"), { dir: "auto", tabIndex: 0 });
  new Popover({ id: "assist-source", title, ...atNotice(), content: [body], focus: body });
  try {
    const texts = (await api.replies()).find(({ key }) => key === id)?.texts ?? {};
    const text = texts[chooseLanguage(texts, { message: "", language: currentLanguage() })];
    body.append(text ? renderFormatted(toMessage(text)) : t("refused.not_found"));
  } catch (error) {
    setText(body, describeError(error));
  }
}

/** Open at the notice, so that the answer stays visible. */
function atNotice() {
  const anchor = byId("assist-notice", HTMLElement);
  return { anchor, onClose: () => anchor.removeAttribute("aria-expanded") };
}
