/**
 * The live preview in the settings: the customer page and the launcher, without a connection.
 *
 * @typedef {object} Preview The message from the parent page.
 * @property {Record<string, any>} values the site's settings, keyed by path, including unsaved
 *   input
 * @property {boolean} [open]
 * @property {string} [language] the simulated visitor's language
 * @property {boolean} [away] show the chat as if no agent were available
 * @property {boolean} [contact] show the contact form without waiting for the first message
 */

import { byId, isRightToLeft, make } from "../ui/dom.js";
import { languageSettings } from "../ui/language-choice.js";
import { browserStorage } from "../ui/browser/storage.js";
import { acceptInput } from "../ui/readiness.js";

// Use empty storage, so that the modules imported below ignore the admin's language and theme.
browserStorage.delegateTo({}, () => {});
const { chooseLanguage, DEFAULT_LANGUAGE, t } = await import("../ui/i18n.js");
const { Thread } = await import("../chat/thread.js");
const { applyAppearance } = await import("../customer/appearance.js");
const { Availability } = await import("../customer/availability.js");
const { hasSiteForm, layOutContactForm, sendsMail } = await import("../customer/contact-form.js");
const { Intro } = await import("../customer/intro.js");
const { greeting, site } = await import("../customer/site-settings.js");

const LOGO_URL_PATTERN = /^(https?:\/\/[\w.:-]+|\/api\/pictures)\/\S+$/i;

const noop = () => {};
const card = /** @type {HTMLElement} */ (document.querySelector(".card"));
const launcherHost = make("div");
const launcher = addLauncher();
const availability = new Availability(noop);
const thread = new Thread({
  log: byId("log", HTMLElement),
  newest: byId("newest", HTMLButtonElement),
  onReachedEnd: noop,
  onLoadOlder: noop,
  actions: {},
});
const intro = new Intro(noop);
let colour = ""; // the last valid colour
let renderQueue = Promise.resolve(); // keeps updates in order while a language loads

acceptInput();
addCloseButton();
document.documentElement.classList.add("hosted");
byId("chat", HTMLElement).hidden = false;
byId("status", HTMLElement).dataset.state = "online";
// "reach" is the id of the contact form.
for (const id of ["composer", "reach", "follow-up", "settings-button"]) {
  byId(id, HTMLElement).inert = true;
}
byId("log", HTMLElement).append(byId("follow-up", HTMLElement));
await show({ values: {} });

addEventListener("message", ({ source, origin, data }) => {
  if (source !== parent || origin !== location.origin || data?.type !== "zmqchat-preview") return;
  renderQueue = renderQueue.then(() => show(data)).catch(console.error);
});
parent.postMessage({ type: "zmqchat-preview-ready" }, location.origin);

/** @param {Preview} preview */
async function show({ values, open = true, language, away = false, contact = false }) {
  site.language = values["language"] || DEFAULT_LANGUAGE;
  languageSettings.requested = [site.language];
  site.awayMessage = values["away_message"];
  site.questions = values["questions"];
  site.contact = {
    ask: values["contact.ask"],
    when: values["contact.when"],
    question: values["contact.question"],
  };
  await chooseLanguage(language || values["chat_language"] || site.language);
  showAppearance(values);
  intro.render();
  setOpen(open);
  availability.update(!away);
  showContactForm(contact, away);
  const extraRows = [greeting(), ...availability.extraRows];
  thread.show(
    extraRows.map((extra) => ({ kind: "extra", key: extra.key, extra })),
    { hasOlder: false, isLoaded: true },
    0,
  );
}

/** @param {Record<string, any>} values */
function showAppearance(values) {
  const getValue = (/** @type {string} */ name) => `${values[`look.${name}`] ?? ""}`.trim();
  colour = getValue("colour") && (parseColour(getValue("colour")) ?? colour);
  applyAppearance({
    colour,
    name: getValue("name"),
    logo: LOGO_URL_PATTERN.test(getValue("logo")) ? getValue("logo") : "",
    greeting: values["look.greeting"],
    theme: values["look.theme"] || "system",
  });
  const position = getValue("position");
  const isLeft = position === "left" || (position !== "right" && isRightToLeft());
  for (const element of [card, launcherHost]) {
    element.setAttribute("position", isLeft ? "left" : "right");
  }
}

/**
 * @param {boolean} isRequested whether the parent page asked to show the form
 * @param {boolean} isAway
 */
function showContactForm(isRequested, isAway) {
  const { ask, when } = site.contact;
  const contactForm = byId("reach", HTMLElement);
  const hasQuestion = layOutContactForm(isAway);
  contactForm.hidden = !hasSiteForm() || !hasQuestion || !(isRequested || when === "before");
  contactForm.classList.toggle("required", ask === "required");
  const asksInChat = isRequested && ask !== "off" && !hasSiteForm();
  for (const id of ["follow-up", "address-form"]) byId(id, HTMLElement).hidden = !asksInChat;
  if (!asksInChat) return;
  const question = `${availability.describeWait()} ${t(sendsMail ? "contact.away" : "contact.email_only")}`;
  byId("follow-up-text", HTMLElement).textContent = question;
  byId("address-submit", HTMLElement).textContent = t(sendsMail ? "address.submit" : "contact.save");
  byId("address-skip", HTMLElement).textContent = t("contact.skip");
}

/** @param {boolean} isOpen */
function setOpen(isOpen) {
  card.hidden = !isOpen;
  launcher.setAttribute("aria-expanded", `${isOpen}`);
  launcher.setAttribute("aria-label", t("service.name"));
}

function addLauncher() {
  const shadow = launcherHost.attachShadow({ mode: "open" });
  shadow.append(byId("launcher", HTMLTemplateElement).content);
  document.body.append(launcherHost);
  const button = /** @type {HTMLElement} */ (shadow.querySelector("button"));
  button.addEventListener("click", () => setOpen(!!card.hidden));
  return button;
}

function addCloseButton() {
  const button = make("button", "close", "×");
  button.setAttribute("data-i18n-label", "chat.close");
  button.addEventListener("click", () => {
    setOpen(false);
    launcher.focus();
  });
  card.querySelector(".head")?.append(button);
}

/**
 * @param {string} text
 * @returns {string | null} "#rrggbb", or null if the text is not an opaque colour
 */
function parseColour(text) {
  const valid = [text, `#${text}`].find((value) => CSS.supports("color", value));
  const context = make("canvas").getContext("2d");
  if (!valid || !context) return null;
  context.fillStyle = valid;
  return context.fillStyle.startsWith("#") ? context.fillStyle : null;
}
