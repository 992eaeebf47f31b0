/**
 * Makes the chat a modal dialog while it fills the window, or while the site's own dialog would keep
 * the focus from it. The page is inert meanwhile, so every way out of the chat must end this.
 */

const TRAP_DELAY_MS = 50; // some focus traps react in a timer
const NAVIGATION_POLL_MS = 200; // routers fire no event

/**
 * @param {object} chat
 * @param {HTMLDialogElement} chat.panel
 * @param {() => boolean} chat.isFullWindow
 * @param {() => boolean} chat.hasFocus
 * @param {() => void} chat.focus
 * @param {() => void} chat.close
 * @param {Pick<Window, "location" | "innerWidth" | "scrollX" | "scrollY" | "scrollTo">} page
 */
export function createModality({ panel, isFullWindow, hasFocus, focus, close }, page) {
  let isOpen = false;
  let isUsable = false; // whether the chat is open, and its frame has not failed
  let isTrapped = false;
  /** @type {{left: number, top: number, width: number, address: string} | null} while modal */
  let place = null;
  let navigationTimer = 0;
  let trapTimer = 0;
  // Escape, or Back on Android. The event is late, so the dialog may be open again.
  panel.onclose = () => place && !panel.open && close();
  return { update, takeFocus, onResize, lower, isModal: () => place !== null };

  /** @param {boolean} open @param {boolean} hasFailed */
  function update(open, hasFailed) {
    isOpen = open;
    isUsable = open && !hasFailed;
    if (!isUsable) isTrapped = false;
    const hadFocus = hasFocus();
    const isWanted = isUsable && (isTrapped || isFullWindow());
    if (isWanted === (place !== null) || (isWanted && !hadFocus)) return;
    if (isWanted) raise();
    else lower();
    if (isOpen && hadFocus) focus();
  }

  /**
   * Only trying shows whether a dialog is really modal: roles prove nothing, and traps have none.
   * @param {() => boolean} isFocusBack whether the element that had the focus has it again
   */
  function takeFocus(isFocusBack) {
    const escapeTrap = () => {
      isTrapped = true;
      raise();
      focus();
    };
    clearTimeout(trapTimer);
    // A site that takes the focus back right after its call means to keep it.
    Promise.resolve().then(() => hasFocus() || clearTimeout(trapTimer));
    panel.focus({ preventScroll: true });
    if (!hasFocus()) return escapeTrap();
    if (isFullWindow() && !place) raise();
    focus();
    trapTimer = setTimeout(() => isUsable && isFocusBack() && escapeTrap(), TRAP_DELAY_MS);
  }

  /** The chat must not cover a page in which the visitor is working. */
  function onResize() {
    if (isOpen && isFullWindow() && !place && !hasFocus()) close();
    else update(isOpen, !isUsable);
  }

  function raise() {
    if (!panel.showModal || !isUsable) return;
    lower(); // the site may have put a dialog on top
    const { location, scrollX: left, scrollY: top, innerWidth: width } = page;
    const current = { left, top, width, address: location.href };
    place = current;
    panel.showModal();
    // The link that has opened the chat may still change the address, as href="#" does.
    navigationTimer = setTimeout(() => {
      current.address = location.href;
      const check = () => location.href === current.address || close();
      navigationTimer = setInterval(check, NAVIGATION_POLL_MS);
    });
  }

  function lower() {
    if (!place) return;
    const { left, top, width, address } = place;
    place = null;
    clearInterval(navigationTimer);
    panel.close();
    // A keyboard or a swipe may have scrolled the page behind the chat.
    const isSamePage = page.location.href === address && page.innerWidth === width;
    if (isSamePage && isFullWindow()) page.scrollTo({ left, top, behavior: "instant" });
  }
}
