/**
 * Switches between the lists, the conversation and the customer on screens too small for all three.
 *
 * @typedef {"list" | "chat" | "customer"} Pane
 */

export class Panes {
  #desk;
  #buttons;
  #focusList;
  #onChanged;

  /**
   * @param {HTMLElement} desk
   * @param {object} buttons navigation on small screens
   * @param {HTMLButtonElement} buttons.back returns from the conversation to the lists
   * @param {HTMLButtonElement} buttons.details opens the customer panel
   * @param {HTMLButtonElement} buttons.close closes the customer panel
   * @param {object} options
   * @param {() => void} options.focusList
   * @param {() => void} options.onChanged called when another pane is shown
   */
  constructor(desk, buttons, { focusList, onChanged }) {
    this.#desk = desk;
    this.#buttons = buttons;
    this.#focusList = focusList;
    this.#onChanged = onChanged;
    if (this.savedConversation !== null) desk.dataset.pane = history.state.pane;
    buttons.back.addEventListener("click", () => this.showLists());
    buttons.details.addEventListener("click", () => this.#switchTo("customer", buttons.close));
    buttons.close.addEventListener("click", () => this.#switchTo("chat", buttons.details));
  }

  /** @returns {string | null} the conversation that was open before the page was reloaded */
  get savedConversation() {
    return history.state?.conversation ?? null;
  }

  /** @param {string | null} conversation the open conversation, to restore after a reload */
  saveConversation(conversation) {
    history.replaceState({ ...history.state, conversation, pane: this.#desk.dataset.pane }, "");
  }

  /** Show the selected conversation. */
  showChat() {
    this.#switchTo("chat", this.#buttons.back);
  }

  showCustomer() {
    if (this.#buttons.details.offsetParent !== null) {
      this.#switchTo("customer", this.#buttons.close);
    }
  }

  showLists() {
    const focused = document.activeElement === this.#buttons.back;
    this.#show("list");
    if (focused) this.#focusList();
  }

  /**
   * @param {Pane} pane
   * @param {HTMLButtonElement} button gets the focus if visible, since the pressed button is now
   *   hidden
   */
  #switchTo(pane, button) {
    this.#show(pane);
    if (button.offsetParent !== null) button.focus();
  }

  /** @param {Pane} pane */
  #show(pane) {
    this.#desk.dataset.pane = pane;
    this.saveConversation(this.savedConversation);
    this.#onChanged();
  }
}
