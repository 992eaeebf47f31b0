/** Moves between conversations: from a list, a search result, a notification or a shortcut. */

import { byId } from "../ui/dom.js";
import { showToast } from "../ui/toasts.js";
import { t } from "../i18n.js";

const desktop = matchMedia("(pointer: fine) and (min-width: 641px)"); // as in desk-responsive.css

export class Navigation {
  #parts;
  #next = byId("case-next", HTMLButtonElement);

  /**
   * @param {object} parts
   * @param {import("../chat/chat.js").Chat} parts.chat
   * @param {import("./lists.js").Lists} parts.lists
   * @param {import("./panes.js").Panes} parts.panes
   * @param {import("./search.js").Search} parts.search
   * @param {(name: string, from?: number) => void} parts.select opens a conversation
   */
  constructor(parts) {
    this.#parts = parts;
    for (const button of [this.#next, byId("open-waiting", HTMLButtonElement)]) {
      button.addEventListener("click", () => this.chooseWaiting());
    }
  }

  /**
   * @param {string} name
   * @param {boolean} [byPointer]
   */
  choose(name, byPointer = false) {
    this.#parts.select(name);
    this.#parts.panes.showChat();
    if (byPointer) focusComposer();
  }

  /**
   * Open a conversation and scroll to its row.
   * @param {string} name
   */
  goTo(name) {
    this.#parts.search.close();
    this.choose(name);
    this.#parts.lists.reveal(name);
  }

  /**
   * @param {string} name
   * @param {number} seq the message to show; 0 for the default position
   */
  jump(name, seq) {
    const { chat, panes, select } = this.#parts;
    if (name === chat.name && seq > 0) chat.goTo(seq);
    else select(name, seq);
    panes.showChat();
  }

  /** @param {1 | -1} by offset in the current list */
  step(by) {
    const { shown } = this.#parts.lists;
    const at = shown.indexOf(this.#parts.chat.name ?? "");
    const name = at < 0 ? shown[0] : shown[at + by];
    if (name !== undefined) this.goTo(name);
  }

  /** Open the next waiting customer that no colleague is viewing, longest wait first. */
  chooseWaiting() {
    const name = this.#parts.lists.nextWaiting(this.#parts.chat.name);
    if (name !== null) {
      this.goTo(name);
      focusComposer();
    } else if (!this.#next.disabled) {
      showToast(t("desk.all_viewed"), "bad");
    }
  }
}

/** Focus the composer, unless an on-screen keyboard would cover the conversation. */
function focusComposer() {
  if (desktop.matches) byId("text", HTMLTextAreaElement).focus();
}
