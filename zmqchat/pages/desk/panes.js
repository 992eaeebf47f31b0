/**
 * Switches between the lists, the conversation and the customer panel on screens too small for all
 * three. The pane, the conversation and the list's query are saved in the browser's history, so that
 * reloading and the Back button work. Set-aside mail takes the place of the lists and the conversation.
 *
 * @typedef {"list" | "chat" | "customer"} Pane
 */

import { byId } from "../ui/dom.js";
import { conversationFromPath, deskPath, returnsToLink } from "../shell/address.js";
import { watchPhoneLayout } from "./phone.js";

export class Panes {
  /** @type {number | null} the open set-aside mail, 0 for only its list, or null for neither */
  setAside = null;
  /** The list's query; see state/query.js. */
  fragment = location.hash;
  /** @type {string | null} */
  #conversation = null;
  #onSetAside = () => {};
  #desk;
  #buttons;
  #focusList;
  #onChanged;
  #isPhone = false;

  /**
   * @param {HTMLElement} desk
   * @param {object} buttons the navigation buttons for small screens
   * @param {HTMLButtonElement} buttons.back the button that leads back to the lists
   * @param {HTMLButtonElement} buttons.details the menu item that opens the customer panel
   * @param {HTMLButtonElement} buttons.close the button that closes the customer panel
   * @param {object} options
   * @param {() => void} options.focusList
   * @param {() => void} options.onChanged called when another pane is shown
   */
  constructor(desk, buttons, { focusList, onChanged }) {
    this.#desk = desk;
    this.#buttons = buttons;
    this.#focusList = focusList;
    this.#onChanged = onChanged;
    watchPhoneLayout((isPhone) => (this.#isPhone = isPhone));
    if (history.state === null) this.#initHistory();
    desk.dataset.pane = history.state.pane;
    buttons.back.addEventListener("click", () => this.showLists());
    buttons.details.addEventListener("click", () => {
      if (desk.dataset.pane === "customer") this.#show("chat");
      else this.#switchTo("customer", buttons.close);
    });
    byId("chat-title", HTMLElement).addEventListener("click", () => {
      if (this.#isPhone && this.#conversation !== null) this.#switchTo("customer", buttons.close);
    });
    buttons.close.addEventListener("click", () => this.#switchTo("chat", byId("case-more", HTMLButtonElement)));
    // Repeat the count of unseen messages in the customer panel, which hides the thread on phones.
    const [newest, unseen] = ["newest", "customer-unseen"].map((id) => byId(id, HTMLElement));
    const observer = new MutationObserver(() => (unseen.textContent = newest.textContent));
    observer.observe(newest, { childList: true });
    unseen.addEventListener("click", () => this.showChat());
  }

  /** @param {(conversation: string | null) => void} onRestore called now, and on Back or Forward */
  followHistory(onRestore) {
    const restore = () => {
      this.fragment = location.hash;
      // A link or a bookmark has changed only the fragment.
      if (history.state === null) this.#saveState({ conversation: this.#conversation, pane: "list" }, false);
      const { pane, conversation, setAside = null } = history.state;
      this.#desk.dataset.pane = pane;
      onRestore(conversation);
      if (setAside === null) this.#leaveSetAside();
      else this.showSetAside(setAside);
      this.#onChanged();
    };
    addEventListener("popstate", restore);
    restore();
  }

  /** @param {string | null} conversation the open conversation */
  saveConversation(conversation) {
    if (conversation !== null) this.#leaveSetAside();
    const state = { ...history.state, conversation, pane: this.#desk.dataset.pane, setAside: this.setAside };
    // On phones, Back always leads to the lists.
    const isNew = this.#isPhone
      ? history.state?.pane === "list" && state.pane !== "list"
      : conversation !== null && conversation !== history.state?.conversation;
    this.#saveState(state, isNew);
  }

  /**
   * @param {string} fragment
   * @param {boolean} isNew whether Back returns to the previous query
   */
  saveFragment(fragment, isNew) {
    if (fragment === this.fragment) return;
    this.fragment = fragment;
    this.#saveState(history.state, isNew);
  }

  /** Let Back return to the current view. */
  addHistoryEntry() {
    this.#saveState(history.state, true);
  }

  /**
   * @param {{conversation: string | null, pane: Pane} | null} state
   * @param {boolean} isNew
   */
  #saveState(state, isNew) {
    this.#conversation = state?.conversation ?? null;
    // The URL names only a conversation that is on the screen, since it may become a bookmark.
    const shown = this.#isPhone && state?.pane === "list" ? null : this.#conversation;
    try {
      history[isNew ? "pushState" : "replaceState"](state, "", deskPath(shown) + this.fragment);
    } catch (error) {
      if (!(error instanceof DOMException)) throw error; // Safari rate-limits history updates
    }
  }

  /** Add a history entry for the lists first, so that Back does not close the installed app. */
  #initHistory() {
    const linked = conversationFromPath(location.pathname);
    if (linked !== null && returnsToLink) {
      return history.replaceState({ conversation: linked, pane: "chat" }, "", deskPath(linked) + this.fragment);
    }
    this.saveConversation(null);
    if (linked === null) return;
    this.#desk.dataset.pane = "chat";
    this.saveConversation(linked);
  }

  /** Show the selected conversation. An agent who is typing in it keeps the focus. */
  showChat() {
    if (byId("chat", HTMLElement).contains(document.activeElement)) this.#show("chat");
    else this.#switchTo("chat", this.#buttons.back);
  }

  showLists() {
    const hadFocus = document.activeElement === this.#buttons.back;
    this.#leaveSetAside();
    this.#show("list");
    if (hadFocus) this.#focusList();
  }

  /** @param {() => void} listener called now, and whenever `setAside` is set */
  watchSetAside(listener) {
    this.#onSetAside = listener;
    listener();
  }

  /** @param {number} id see `setAside`. No conversation may be open. */
  showSetAside(id) {
    this.setAside = id;
    this.#show(id === 0 ? "list" : "chat");
    this.#onSetAside();
  }

  #leaveSetAside() {
    if (this.setAside === null) return;
    this.setAside = null;
    this.#onSetAside();
  }

  /**
   * @param {Pane} pane
   * @param {HTMLButtonElement} button the button to focus, if it is visible. The button that was
   *   clicked is now hidden.
   */
  #switchTo(pane, button) {
    this.#show(pane);
    if (button.offsetParent !== null) button.focus();
  }

  /** @param {Pane} pane */
  #show(pane) {
    this.#desk.dataset.pane = pane;
    this.saveConversation(history.state?.conversation ?? null);
    this.#onChanged();
  }
}
