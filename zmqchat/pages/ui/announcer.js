/** The document's one live region for screen readers. speech.js has the rules. */

import { make } from "./dom.js";
import { Speech } from "./speech.js";

/** @type {{host: HTMLElement, region: HTMLElement, observer: MutationObserver} | undefined} */
let parts;
/** @type {Map<HTMLElement, Map<HTMLElement, string | null>>} each watched element's last texts, by item */
const watched = new Map();

const speech = new Speech((text) => {
  const line = start().region.appendChild(make("p", "", text));
  return () => line.remove();
});

/**
 * @param {string} text
 * @param {import("./speech.js").SpeechOptions} [options]
 */
export function announce(text, options) {
  followDialogs();
  speech.say(text, options);
}

/** @param {string | null} conversation an erased one, whose words must leave the page; null if it is unknown */
export function forgetSpeech(conversation) {
  speech.forget(conversation);
}

/**
 * Say an element's text whenever it appears or changes; of a list, only the new items.
 * An item's `data-spoken` is said instead of its text.
 * @param {HTMLElement} element
 */
export function announceChanges(element) {
  watched.set(element, new Map());
  start().observer.observe(element, { subtree: true, childList: true, characterData: true });
}

/** Watch the elements that the page's HTML marks with `data-announce`. */
export function activateAnnouncer() {
  for (const element of document.querySelectorAll("[data-announce]"))
    announceChanges(/** @type {HTMLElement} */ (element));
}

function start() {
  if (parts) return parts;
  const host = make("div", "unseen announcer");
  const region = make("div");
  region.setAttribute("aria-live", "polite");
  // The region repeats visible texts. Closed, it adds nothing to the text of the dialog around it.
  host.attachShadow({ mode: "closed" }).append(region);
  document.body.append(host);
  const observer = new MutationObserver(() => {
    followDialogs();
    watched.forEach(sayChanges);
  });
  observer.observe(document.body, { subtree: true, attributeFilter: ["open", "hidden"] });
  addEventListener("input", () => speech.hold());
  parts = { host, region, observer };
  return parts;
}

/** A modal dialog hides everything outside it from screen readers, so the region moves into it. */
function followDialogs() {
  const { host } = start();
  const dialogs = [...document.querySelectorAll("dialog[open]")];
  const parent = document.activeElement?.closest("dialog[open]") ?? dialogs.at(-1) ?? document.body;
  if (host.parentNode === parent) return;
  speech.restart();
  parent.append(host);
}

/**
 * @param {Map<HTMLElement, string | null>} known
 * @param {HTMLElement} element
 */
function sayChanges(known, element) {
  const all = /** @type {HTMLElement[]} */ (
    element.localName === "ul" ? [...element.children] : [element]
  );
  const items = all.filter((item) => item.textContent && !item.closest("[hidden]"));
  const texts = new Map(items.map((item) => [item, item.textContent]));
  watched.set(element, texts);
  const [before, now] = [known, texts].map((map) => [...map.values()]);
  for (const [item, text] of known) {
    if (!now.includes(text)) speech.say("", { key: item }); // it went before it was said
  }
  for (const item of items) {
    if (before.includes(item.textContent) || item.getClientRects().length === 0) continue;
    // biome-ignore lint/performance/useDomNodeTextContent: it separates buttons, and omits hidden parts
    speech.say(item.dataset.spoken ?? item.innerText, { key: item });
  }
}
