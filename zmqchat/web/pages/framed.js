/**
 * The customer page inside the widget's frame. The host page provides storage, identifies the
 * visitor, shows and hides the frame, and receives events.
 *
 * When opened directly or in a plain iframe, it behaves like the normal customer page.
 *
 * @typedef {import("./customer/host.js").Who} Who
 */

import { around } from "./customer/visit.js";
import { byId, make, metaContent } from "./ui/dom.js";
import { Host, isHosted } from "./customer/host.js";
import { watchComposition } from "./ui/ime.js";
import { setShown } from "./ui/visibility.js";
import { ofBrowser, ofTab } from "./ui/storage.js";

const LANGUAGE = "zmqchat-language"; // storage key of the chosen language
const TOUCH = "(pointer: coarse)"; // an on-screen keyboard would cover the chat
const IN_FRONT = "dialog[open], [aria-expanded='true']"; // Escape closes these before the chat

const siteLook = () => JSON.parse(metaContent("zmqchat-look")); // from nodes.yaml

if (isHosted()) {
  await liveWith(await Host.meet());
} else {
  const { wear } = await import("./customer/appearance.js");
  wear(siteLook());
  await import("./customer.js");
}

/** @param {Host} host */
async function liveWith(host) {
  // The 0.1 widget, which browsers may have cached, sends neither "look" nor "hasFocus".
  const { lang, kept, who, isOpen, hasFocus = true, look } = await host.begin();
  keepWith(host, { ...kept, browser: { [LANGUAGE]: lang, ...kept.browser } });
  const closing = closeButton(host);
  const { classList } = document.documentElement;
  classList.add("hosted");
  setShown(isOpen);
  let isWanted = isOpen && hasFocus;
  host.on("open", () => {
    setShown(true);
    isWanted = true;
    document.body.inert = false;
    requestAnimationFrame(() => focusOn(closing));
    around.changed();
  });
  host.on("close", () => setShown(false));
  // Imported late, because these modules read storage when they load.
  const { wear } = await import("./customer/appearance.js");
  wear(look ?? siteLook());
  host.say("filled");
  const { accounts, api, desk, onlookers } = await import("./chat/session.js");
  const { News } = await import("./customer/host-events.js");
  const { isVouchedFor, vouch } = await import("./customer/site-identity.js");
  around.who = who;
  around.complain = ({ code, message }) => {
    if (code === "unauthenticated") around.outlived();
    else host.say("error", { code, message });
  };
  if (look) {
    // The 0.1 widget would never reply.
    around.place = () => {
      return new Promise((resolve) => {
        host.on("place", resolve);
        host.say("place");
      });
    };
  }
  const admitted = (/** @type {Who} */ known) => vouch(known, { accounts, api, host });
  let [isOutlived, isTrading] = [false, false];
  around.outlived = async () => {
    if (isTrading) return;
    isOutlived = isTrading = true;
    if (around.who && (await admitted(around.who))) return location.reload();
    isTrading = false; // the host has received the error, and the user can retry
  };
  host.on("identify", async ({ who: known }) => {
    if ((isOutlived || !isVouchedFor()) && (await admitted(known))) return location.reload();
    around.who = known;
    around.changed();
  });
  if (who && !isVouchedFor()) await admitted(who);
  classList.toggle("vouched", Boolean(who?.token));
  onlookers.push(new News(host, api, desk));
  document.body.inert = isOpen && !isWanted; // do not steal the focus from the host page
  await import("./customer.js");
  document.body.inert = false;
  if (isWanted) focusOn(closing);
}

/**
 * @param {Host} host
 * @param {import("./customer/host.js").Start["kept"]} kept
 */
function keepWith(host, kept) {
  const areas = { browser: ofBrowser, tab: ofTab };
  for (const [area, memory] of Object.entries(areas)) {
    const stored = kept[/** @type {keyof typeof areas} */ (area)];
    memory.handTo(stored, (key, text) => host.say("keep", { area, key, text }));
  }
  host.on("elsewhere", ({ key, text }) => {
    const oldValue = ofBrowser.recall(key) || null;
    ofBrowser.learn(key, text);
    // Emulate the event that native storage would fire.
    dispatchEvent(new StorageEvent("storage", { key, oldValue, newValue: text || null }));
  });
}

/** @param {Host} host */
function closeButton(host) {
  const button = make("button", "close", "×");
  button.type = "button";
  button.setAttribute("data-words-label", "chat.close");
  document.querySelector(".head")?.append(button);
  const close = () => host.say("close");
  button.addEventListener("click", close);
  const isComposing = watchComposition(document.documentElement);
  /** @param {KeyboardEvent} event */
  const escape = (event) => {
    if (event.key !== "Escape" || isComposing(event) || document.querySelector(IN_FRONT)) return;
    close();
  };
  addEventListener("keydown", escape, { capture: true }); // before an overlay closes
  return button;
}

/** @param {HTMLElement} otherwise */
function focusOn(otherwise) {
  const fields = [byId("text", HTMLTextAreaElement), byId("name", HTMLInputElement)];
  const field = fields.find((one) => one.getClientRects().length > 0);
  const chosen = field === undefined || matchMedia(TOUCH).matches ? otherwise : field;
  // Hide the focus ring, which appears for programmatic focus in a new page even after a tap.
  chosen.classList.toggle("tapped", chosen === otherwise);
  chosen.focus();
}
