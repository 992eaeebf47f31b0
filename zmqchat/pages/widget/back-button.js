/**
 * On phones, where the chat covers the page, the Back button closes the chat instead of navigating.
 */
class BackButton {
  /** @param {() => void} close */
  constructor(close) {
    this.hasEntry = false;
    addEventListener("popstate", () => {
      if (!this.hasEntry || this.isOnTop()) return;
      this.hasEntry = false;
      close();
    });
  }

  /** Whether the current history entry represents the open chat. */
  isOnTop() {
    return (history.state || {}).zmqchat === true;
  }

  /** Push a history entry. It copies the site's state, so that the site's router recognises it. */
  enter() {
    try {
      if (!this.isOnTop()) history.pushState({ ...history.state, zmqchat: true }, "");
      this.hasEntry = true;
    } catch {
      // Browsers rate-limit pushState, and some pages cannot use it at all.
    }
  }

  /** Remove the history entry if the visitor closes the chat without the Back button. */
  leave() {
    if (this.hasEntry && this.isOnTop()) history.back();
    this.hasEntry = false;
  }

  /**
   * Leave the entry for `enter` to reuse. A site that closes the chat may navigate next, and going
   * back, which is asynchronous, would undo that.
   */
  abandon() {
    this.hasEntry = false;
  }
}
