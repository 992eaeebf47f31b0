/**
 * Lets Android's Back close a modal chat. The host's dialog cannot: Chromium gives the gesture only to
 * the frame that has the focus.
 */

import { hasTouchKeyboard } from "../ui/enter-key.js";

/** @type {{onclose: () => void, destroy: () => void} | undefined} */
let watcher;

/** @param {(() => void) | null} close null ends the watch */
export function watchBackGesture(close) {
  const { CloseWatcher } = /** @type {any} */ (window);
  watcher?.destroy();
  // With a keyboard it would get Escape, which may only be meant to end a composition.
  watcher =
    close && CloseWatcher && hasTouchKeyboard()
      ? Object.assign(new CloseWatcher(), { onclose: close })
      : undefined;
}
