/** On phones the chat covers the page: *Back* closes it instead of leaving the page. */
class BackButton {
  /** @param {() => void} close */
  constructor(close) {
    this.entered = false;
    addEventListener("popstate", () => {
      if (!this.entered || this.isHere()) return;
      this.entered = false;
      close();
    });
  }

  /** Whether the current history entry represents the open chat. */
  isHere() {
    return (history.state || {}).zmqchat === true;
  }

  /** Push a history entry. Copy the site's state, or its router would not recognise the entry. */
  enter() {
    try {
      const state = Object.assign({}, history.state, { zmqchat: true });
      if (!this.isHere()) history.pushState(state, "");
      this.entered = true;
    } catch (_) {
      // Browsers rate-limit pushState, and some pages cannot use it at all.
    }
  }

  /** Remove the history entry if the chat was closed without Back. */
  leave() {
    if (this.entered && this.isHere()) history.back();
    this.entered = false;
  }
}
