/** The "Saved replies" page: lists the replies, and opens each in the editor. */

import { editReplies } from "../shell/reply-editor.js";
import { button, hint, liveRegion } from "../shell/forms/parts.js";
import { attempt, credentials } from "../shell/forms/api.js";
import { Api } from "../net/api.js";
import { NodeList } from "../net/nodes.js";
import { icon, make } from "../ui/dom.js";
import { currentLanguage, formatList, t } from "../ui/i18n.js";
import { languageName } from "../ui/languages.js";
import { currentSite } from "./website/sites.js";
import { usedLanguages } from "./website/texts.js";

export function makeRepliesPage() {
  const api = new Api(new NodeList([location.origin]), credentials);
  const list = make("ul", "saved-replies");
  const errorLabel = liveRegion("problem", "alert");
  const add = button(t("replies.new"), () => edit());
  add.prepend(icon("add"));
  const addFirst = Object.assign(button(t("replies.none"), () => edit(), "quiet"), { hidden: true });
  const card = make("div", "form-card", hint(t("texts.replies_hint")), addFirst, list, errorLabel);
  attempt(errorLabel, load);
  return { cards: [card], actions: [add] };

  async function load() {
    const replies = await api.replies();
    list.replaceChildren(...replies.map(makeEntry));
    addFirst.hidden = !card.classList.toggle("no-replies", replies.length === 0);
  }

  /** @param {import("../net/protocol.js").Reply} reply */
  function makeEntry({ name, texts }) {
    const sample = make("bdi", "form-hint", texts[currentLanguage()] ?? Object.values(texts)[0]);
    const languages = hint(formatList(Object.keys(texts).map(languageName)));
    return make("li", "", button(make("bdi", "", name), () => edit(name), "quiet"), languages, sample);
  }

  /** @param {string} [name] */
  async function edit(name) {
    await editReplies(api, name, usedLanguages(currentSite()));
    add.focus();
    await attempt(errorLabel, load);
  }
}
