/**
 * Sets up this device for alerts: registers the device with the server, and offers to turn on web
 * push.
 */

import { currentLanguage, t, watchLanguage } from "../../ui/i18n.js";
import { goToSignIn } from "../../net/account.js";
import { describeError } from "../../net/failures.js";
import { enable, refresh } from "../../net/push.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { byId } from "../../ui/dom.js";
import { findWorker, ignoreBrowserRefusal, startWorker } from "../../ui/browser/service-worker.js";
import { Switch } from "../../ui/switches.js";
import { showError, showToast } from "../../ui/toasts.js";
import { activatePause } from "./alert-pause.js";
import { saveOfflinePage } from "./offline-page.js";
import { ownNode } from "../../net/own-node.js";

/** @type {Partial<Record<string, import("../../ui/i18n.js").Key>>} by push state */
const OFFER_TEXTS = {
  off: "push_offer.text",
  needs_install: "push_offer.install",
  failed: "push_offer.failed",
};

const standalone = matchMedia("(display-mode:standalone)"); // matches in the installed app
const offer = byId("push-offer", HTMLElement);
const activeNote = byId("push-active", HTMLElement);
const enableButton = byId("push-offer-enable", HTMLButtonElement);

/** @param {import("../../client/protocol.js").Account | null} account null in open mode (no sign-in) */
export function activateDevice(account) {
  const wantsOffer = new Switch(`push-offer-${account?.user}`, true);
  const update = async () => {
    prepareOffline();
    if (account === null) return;
    try {
      const device = { installed: standalone.matches, language: currentLanguage() };
      await ownNode.changes.send("/api/me/device", {
        body: device,
        repeat: "never",
        isBackground: true,
      });
      const state = await refresh();
      activeNote.hidden = state !== "on";
      if (!account.auditor && (wantsOffer.isOn || state === "failed")) showOffer(state);
    } catch (error) {
      // The next page load retries.
      rethrowUnexpected(error);
    }
  };
  enableButton.addEventListener("click", turnOnPush);
  byId("push-offer-hide", HTMLButtonElement).addEventListener("click", () => {
    wantsOffer.isOn = false;
    offer.hidden = true;
  });
  watchLanguage(update);
  standalone.addEventListener("change", update); // installing moves this page to the app's window
  update();
  if (account && !account.auditor) activatePause();
}

/** @param {boolean} endsSoon whether to ask for a new sign-in, without which the alerts end */
export function showSignInEnd(endsSoon) {
  byId("sign-in-ends", HTMLElement).hidden = !endsSoon;
  byId("sign-in-again", HTMLElement).onclick = () => goToSignIn("");
}

/** @param {string} state */
function showOffer(state) {
  const key = OFFER_TEXTS[state];
  offer.hidden = key === undefined;
  offer.dataset.state = state;
  enableButton.hidden = state === "needs_install";
  enableButton.title = t("push_offer.text");
  byId("push-offer-text", HTMLElement).textContent = key ? t(key) : "";
}

async function turnOnPush() {
  try {
    const state = await enable();
    activeNote.hidden = state !== "on";
    await prepareOffline();
    showOffer(state);
    if (state === "on") showToast(t("push_offer.on"), "good");
    if (state === "blocked") showError(t("settings.notifications_blocked"));
  } catch (error) {
    showError(describeError(error));
  }
}

async function prepareOffline() {
  try {
    if (await (standalone.matches ? startWorker() : findWorker())) await saveOfflinePage();
  } catch (error) {
    ignoreBrowserRefusal(error);
  }
}
