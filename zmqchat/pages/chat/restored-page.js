/**
 * Hides a page from the back/forward cache until its user is known to be still signed in, since a
 * cached page misses sign-outs. It reloads only if the user has left, which preserves typed text.
 */

import { ProxyRefused, rethrowUnexpected, Unreachable } from "../client/rest.js";
import { allowUnload } from "../compose/unload-guard.js";
import { make } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

const RETRY_MS = 2000;

const { classList } = document.documentElement;
const notice = make("p", "unconfirmed-notice");
/** @type {(() => Promise<unknown>) | undefined} */
let confirmUser;
/** @type {Element | null} */
let focused = null;
let departures = 0;

/** @param {() => Promise<unknown>} check returns false or throws `Refused` if the user has left */
export function confirmWhenRestored(check) {
  confirmUser = check;
}

addEventListener("pagehide", ({ persisted }) => {
  if (!persisted || !confirmUser) return;
  departures += 1;
  focused ??= document.activeElement;
  classList.add("unconfirmed");
});

addEventListener("pageshow", ({ persisted }) => {
  if (persisted && confirmUser) showOrReload(confirmUser, departures);
});

/**
 * @param {() => Promise<unknown>} check
 * @param {number} departure an answer is void if the page has been in the cache again since then
 */
async function showOrReload(check, departure) {
  const isSignedIn = await check().then(
    (result) => result !== false,
    (error) => {
      rethrowUnexpected(error);
      return error instanceof Unreachable && !(error instanceof ProxyRefused) ? null : false;
    },
  );
  if (departure !== departures) return;
  if (isSignedIn === null) {
    notice.textContent = t("status.connecting");
    document.body.append(notice);
    setTimeout(showOrReload, RETRY_MS, check, departure);
  } else if (isSignedIn) {
    notice.remove();
    classList.remove("unconfirmed");
    if (document.hasFocus() && focused instanceof HTMLElement) {
      focused.focus({ preventScroll: true });
    }
    focused = null;
  } else {
    allowUnload();
    location.reload();
  }
}
