/** The ways from the chat to help articles, and from the help centre to the chat's field. */

import { isPageVisible } from "../../ui/browser/visibility.js";
import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { closePreferencesMenu } from "../../ui/preferences-menu.js";
import { HelpDialog } from "./help-dialog.js";
import { ArticleRequests } from "./requests.js";

export class Articles {
  #composer;
  #hint = byId("help-hint", HTMLElement);

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {string} user
   * @param {import("../../chat/chat.js").Chat} chat
   */
  constructor(api, user, chat) {
    const buttons = ["help-start", "help-open"].map((id) => byId(id, HTMLElement));
    this.#composer = chat.composer;
    this.requests = new ArticleRequests(api, user, ({ hasArticles }) => {
      for (const button of buttons) button.hidden = !hasArticles;
      if (hasArticles) chat.extraRowsChanged();
    });
    this.dialog = new HelpDialog(this.requests, (text) => this.#fill(text));
    byId("log", HTMLElement).append(buttons[0]);
    buttons[1].addEventListener("click", () => {
      closePreferencesMenu();
      byId("settings-button", HTMLElement).focus();
    });
    for (const button of buttons) button.addEventListener("click", () => this.dialog.openSearch());
    document.addEventListener("visibilitychange", () => this.load());
  }

  /** Find out whether the site has articles, unless the widget is closed. */
  load() {
    if (isPageVisible()) this.requests.loadSetup();
  }

  /**
   * Open the article of a question to tap, or else send the question.
   * @param {string} question
   * @param {(question: string) => void} send
   */
  openQuestion(question, send) {
    const slug = this.requests.setup?.questions[question];
    if (typeof slug === "string") this.dialog.openArticle(slug, { no: () => this.#fill(question) });
    else send(question);
  }

  /** Move the text of `#ask=…` from the page's address into the field. */
  takeAskedText() {
    const text = new URLSearchParams(location.hash.slice(1)).get("ask");
    if (text === null) return;
    history.replaceState(history.state, "", location.pathname + location.search);
    this.#fill(text.trim());
  }

  onCustomerMessage() {
    setText(this.#hint, "");
  }

  /** @param {string} text */
  #fill(text) {
    this.#composer.prepend(this.#composer.text.includes(text) ? "" : text);
    setText(this.#hint, t("help.send_hint"));
  }
}
