/**
 * Makes the chat a modal dialog while it fills the window, or while the site's own dialog would keep
 * the focus from it. The page is inert meanwhile, so every way out of the chat must end this.
 */

const DELAY_MS = 50; // some focus traps react in a timer, and routers fire no event

/**
 * @param {object} chat
 * @param {HTMLDialogElement} chat.panel
 * @param {() => boolean} chat.isFullWindow
 * @param {() => boolean} chat.hasFocus
 * @param {() => unknown} chat.findFocused
 * @param {() => void} chat.focus
 * @param {() => void} chat.enter like `focus`, and puts the cursor into the message field
 * @param {() => void} chat.close
 * @param {() => void} chat.onChange
 * @param {Window} page
 */
export function createModality(chat, page) {
  const { panel, isFullWindow, hasFocus, findFocused, focus, enter, close, onChange } = chat;
  let isOpen = false;
  let isUsable = false; // whether the chat is open, and its frame has not failed
  let isTrapped = false;
  /** @type {{left: number, top: number, width: number, entry: string} | null} while modal */
  let place = null;
  let pops = 0;
  let navigationTimer = 0; // also runs while a failed chat covers the page
  let trapTimer = 0;
  // Escape, or Back on Android. The event is late, so the dialog may be open again.
  panel.onclose = () => place && !panel.open && close();
  page.addEventListener("popstate", () => (pops += 1));
  return { update, takeFocus, onResize, lower, isModal: () => place !== null };

  /** @param {boolean} open @param {boolean} hasFailed */
  function update(open, hasFailed) {
    const hasRecovered = isOpen && !isUsable && open && !hasFailed;
    isOpen = open;
    isUsable = open && !hasFailed;
    if (!open) isTrapped = false;
    if (!open || !(isTrapped || isFullWindow())) clearInterval(navigationTimer);
    if (hasRecovered && isTrapped) return takeFocus();
    const hadFocus = hasFocus();
    const isWanted = isUsable && (isTrapped || isFullWindow());
    if (isWanted === (place !== null) || (isWanted && !hadFocus)) return;
    if (isWanted) raise();
    else lower();
    if (isOpen && hadFocus) focus();
  }

  /**
   * Only trying shows whether a dialog is really modal: roles prove nothing, and traps have none.
   * It takes two tries, since the site may close its dialog, or refocus once, just after its call.
   */
  function takeFocus(isFirstTry = true) {
    clearTimeout(trapTimer);
    Promise.resolve().then(() => {
      // A site that takes the focus back at once means to keep it.
      if (!hasFocus()) clearTimeout(trapTimer);
      else if (isTrapped && isFirstTry) takeFocus(false);
    });
    lower();
    const opener = findFocused();
    panel.focus({ preventScroll: true });
    isTrapped = !hasFocus();
    if (isTrapped || isFullWindow()) raise();
    enter();
    trapTimer = setTimeout(() => {
      if (!isUsable || !opener || findFocused() !== opener || hasFocus()) return;
      if (isFirstTry) return takeFocus(false);
      isTrapped = true;
      raise();
      enter();
    }, DELAY_MS);
  }

  /** The chat must not cover a page in which the visitor is working. */
  function onResize() {
    if (isOpen && isFullWindow() && !place && !hasFocus()) close();
    else update(isOpen, !isUsable);
  }

  /**
   * Replacing the query or the fragment, as analytics and scroll spies do, is no navigation. The
   * history's length would not do: the page's other frames change it.
   */
  function getEntry() {
    const { currentEntry } = /** @type {any} */ (page).navigation || {};
    const { key } = currentEntry || {};
    return [pops, key, page.location.pathname].join();
  }

  function raise() {
    if (!panel.showModal || !isUsable || place) return;
    place = { left: page.scrollX, top: page.scrollY, width: page.innerWidth, entry: getEntry() };
    panel.showModal();
    onChange();
    clearInterval(navigationTimer);
    // The link that has opened the chat may still add an entry, as href="#" does.
    navigationTimer = setTimeout(() => {
      const entry = getEntry();
      navigationTimer = setInterval(() => getEntry() === entry || close(), DELAY_MS);
    }, DELAY_MS);
  }

  function lower() {
    if (!place) return;
    const { left, top, width, entry } = place;
    place = null;
    panel.close();
    onChange();
    // A keyboard or a swipe may have scrolled the page behind the chat.
    if (getEntry() !== entry || page.innerWidth !== width || !isFullWindow()) return;
    page.scrollTo({ left, top, behavior: "instant" });
  }
}
