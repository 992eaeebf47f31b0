/**
 * The automatic message below an unanswered question. It says when and where the answer will
 * arrive, and asks for an e-mail address if the answer can be e-mailed. It also asks if e-mail is
 * not set up, since an agent can write from a mail program, but then promises nothing.
 *
 * It appears at once while no agent is available, and otherwise after `PATIENCE_MS`, but never
 * while a bot is working. It is not stored, and the next answer removes it.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 * @typedef {import("./contact-form.js").Contact} Contact
 * @typedef {Awaited<ReturnType<import("../net/api.js").Api["getContactStatus"]>> & {mailOff?: boolean}} ContactStatus
 */

import { Resource } from "../net/resource.js";
import { AddressForm, isOnlyAddress } from "./address-form.js";
import { serverNow } from "../client/clock.js";
import { sendsMail } from "./contact-form.js";
import { NEWEST_ROW_SELECTOR } from "../chat/row-focus.js";
import { byId, setText } from "../ui/dom.js";
import { lastAddress } from "../ui/email-address.js";
import { hasTouchKeyboard } from "../ui/enter-key.js";
import { t } from "../ui/i18n.js";
import { saveOwnEmail } from "./own-email.js";
import { site } from "./site-settings.js";
import { browserStorage } from "../ui/browser/storage.js";
import { isPageVisible } from "../ui/browser/visibility.js";

const PATIENCE_MS = 120_000;
const TYPING_DELAY_MS = 15_000; // an agent is typing, so the answer is near
const LIVE_MS = 10_000; // an answer that arrives later may have been e-mailed
const FOCUS_DELAY_MS = 1000; // lets the customer begin another message
const DECLINED_MS = 24 * 3600_000; // how long "No, thanks" applies
const DECLINED_KEY = "zmqchat-address-declined"; // holds the time
const SAVED_KEY = "zmqchat-address-saved"; // holds the time; its change notifies other tabs

const TEXTS_WITH_MAIL = Object.freeze({ question: "contact.away", submit: "address.submit", saved: "address.saved" });
const TEXTS_WITHOUT_MAIL = Object.freeze({ question: "contact.email_only", submit: "contact.save", saved: "address.may_write" });

/** Reset the question for the next user of this browser. */
export function resetFollowUp() {
  for (const key of [DECLINED_KEY, SAVED_KEY]) browserStorage.set(key, "");
}

export class FollowUp {
  mailedSeq = 0; // the last answer that went out in an e-mail to which one can reply
  #bouncedEmail = "";
  #needsAnswer = true;
  #root = byId("follow-up", HTMLElement);
  #log = byId("log", HTMLElement);
  #options;
  #form;
  /** @type {Contact} */
  #contact = { email: "" };
  #mailWorks = sendsMail;
  #isMailOff = false; // not set up, as opposed to paused, failing or held
  #promisedSeq = -1; // the message whose answer can be e-mailed, as a node has confirmed
  /** @type {Message[]} the customer's messages since the last answer */
  #unanswered = [];
  #newestSeq = 0;
  #isMissed = false; // whether the newest message did not arrive live
  #scheduledFor = ""; // the availability and the turn
  #isShown = false;
  #isEditing = false; // whether the customer has opened the form
  #isJustSaved = false;
  #isFocusDue = false; // the field takes the focus once, but not from offered articles
  #timer = 0;
  /** @type {Resource<ContactStatus, {mayShow: boolean}>} */
  #status = new Resource(
    () => this.#options.api.getContactStatus(this.#options.user),
    () => this.#onStatus(),
  );

  /**
   * @param {object} options
   * @param {string} options.user
   * @param {import("../net/api.js").Api} options.api
   * @param {import("../chat/chat.js").Chat} options.chat
   * @param {import("./availability.js").Availability} options.availability
   * @param {import("../chat/turn.js").Turn} options.turn
   * @param {import("./contact-form.js").ContactForm} options.contactForm
   * @param {import("./articles/offer.js").ArticleOffer} options.offer
   */
  constructor(options) {
    const { chat, contactForm } = options;
    this.#options = options;
    this.#form = new AddressForm({
      save: (email) => this.#save(email),
      onSentence: (text) => chat.composer.prepend(text),
      onResized: () => chat.extraRowsChanged(),
    });
    this.#log.append(this.#root);
    onSingleClick("address-skip", () => this.#skip());
    onSingleClick("address-add", () => this.#edit());
    onSingleClick("address-change", () => this.#edit());
    onSingleClick("address-name", () => contactForm.open(true));
    new ResizeObserver(() => this.#form.keepInView()).observe(this.#log);
    // Not within the message: "No, thanks" takes the focus before it is clicked.
    this.#root.addEventListener("focusout", ({ relatedTarget }) => {
      if (!this.#root.contains(/** @type {Node | null} */ (relatedTarget))) this.#form.saveTyped();
    });
    addEventListener("pagehide", () => this.#form.saveTyped());
    document.addEventListener("visibilitychange", () => {
      if (isPageVisible()) this.refresh();
      else this.#form.saveTyped();
    });
    addEventListener("storage", ({ key }) => {
      if (key === DECLINED_KEY || key === SAVED_KEY) this.refresh();
    });
  }

  /** Until the message appears: a line for the newest question, if its answer can be e-mailed. */
  get note() {
    const { email } = this.#contact;
    const isCurrent = this.#promisedSeq === this.#options.chat.messages.at(-1)?.seq;
    return isCurrent && email && !this.#isShown ? t("address.if_you_leave", { email }) : "";
  }

  /** Call this before each render of the conversation. */
  update() {
    const { chat, user, availability, turn } = this.#options;
    const messages = chat.messages.filter(({ withdrawn, interim }) => !withdrawn && !interim);
    const newest = messages.at(-1);
    const isNew = (newest?.seq ?? 0) !== this.#newestSeq;
    const answerIndex = messages.map(({ sender }) => sender === user).lastIndexOf(false);
    this.#unanswered = messages.slice(answerIndex + 1);
    const situation = [availability.isAway, turn.topic, turn.isBotWorking].join();
    if (isNew) this.#onNewest(newest);
    if (isNew || situation !== this.#scheduledFor) this.#schedule();
    this.#scheduledFor = situation;
    this.#render();
    queueMicrotask(() => this.#form.keepInView()); // after the conversation has scrolled
  }

  /** @param {Contact} contact the address on record */
  setContact(contact) {
    this.#contact = contact;
    this.#changed();
  }

  /** @param {Contact} contact the response to a visit report, which may predate a change */
  onContactReported(contact) {
    if (!this.#isShown) this.#contact = contact;
    else if (contact.email !== this.#contact.email) this.#load();
  }

  /** Notify other tabs that the customer has changed the address. */
  announceChange() {
    browserStorage.set(SAVED_KEY, String(Date.now()));
  }

  /** Don't ask for an address for a while. */
  decline() {
    browserStorage.set(DECLINED_KEY, String(Date.now()));
  }

  /** Ask a node whether the message is still true. */
  refresh() {
    if (this.#isShown) this.#load();
  }

  /** @param {Message | undefined} message */
  #onNewest(message) {
    this.#isMissed = !!message && (this.#newestSeq === 0 || serverNow() - Date.parse(message.createTime) > LIVE_MS);
    this.#newestSeq = message?.seq ?? 0;
    this.#isJustSaved = false;
    if (!message || this.#unanswered.length === 0) this.#setShown(false);
    else if (this.#isShown && !message.file) this.#takeAddress(message.msg);
  }

  /**
   * A message that is only an address answers the question. Any other may name a third party's.
   * @param {string} text
   */
  #takeAddress(text) {
    const isAsking = this.#form.isOpen;
    if (!isOnlyAddress(text)) {
      if (isAsking && !this.#form.hasInput && lastAddress(text)) this.#form.fill(lastAddress(text));
      this.#form.saveTyped(); // a tap on Send may leave the focus in the field
    } else if (this.#mayAsk && text.trim() !== this.#contact.email) {
      this.#form.fill(text.trim());
      if (isAsking) this.#form.submit();
      else this.#isEditing = true;
    }
  }

  #schedule() {
    clearTimeout(this.#timer);
    this.#status.close();
    if (this.#options.turn.isBotWorking) return;
    const { isAway } = this.#options.availability;
    const [first] = this.#unanswered;
    if (!first) {
      // The customer waits even after an answer, if a bot has then handed over.
      if (isAway && this.#newestSeq > 0) this.#load();
      else if (this.#isMissed && sendsMail) this.#load(false);
    } else if (isAway || this.#isShown) {
      this.#load();
    } else {
      this.#loadAfter(Date.parse(first.createTime) + PATIENCE_MS - serverNow());
      if (this.#mailWorks && this.#contact.email) this.#load(false);
    }
  }

  /** @param {number} delayMs */
  #loadAfter(delayMs) {
    this.#timer = setTimeout(() => {
      if (byId("typing", HTMLElement).textContent) this.#loadAfter(TYPING_DELAY_MS);
      else this.#load();
    }, Math.max(0, delayMs));
  }

  /** @param {boolean} mayShow false to update only the note */
  #load(mayShow = true) {
    this.#status.open({ mayShow });
  }

  #onStatus() {
    const { contactForm } = this.#options;
    const { key, data: status, error } = this.#status;
    if (status && error) return; // a failed refresh brings nothing new
    if (status) {
      this.#mailWorks = status.mailWorks;
      this.#isMailOff = status.mailOff ?? false;
      this.#contact = status;
      this.#bouncedEmail = status.bounced ? status.email : "";
      this.mailedSeq = status.mailedSeq ?? 0;
      contactForm.setEmail(status);
    }
    const isPromised = status?.needsAnswer && status.mailWorks && !status.unsubscribed && !status.bounced;
    this.#promisedSeq = isPromised ? this.#newestSeq : -1;
    this.#needsAnswer = status?.needsAnswer ?? this.#unanswered.length > 0;
    // The node may already mean a question that is still unsent here, and that a bot will take.
    const isSending = this.#options.chat.unsent.some(({ state }) => state === "sending");
    const isEarly = isSending && this.#unanswered.length === 0;
    if ((key?.mayShow && !isEarly) || status?.bounced) this.#setShown(status?.bounced || this.#needsAnswer);
    this.#changed();
  }

  /** @param {boolean} isDue */
  #setShown(isDue) {
    this.#isShown = isDue || this.#form.hasInput;
    this.#isEditing &&= this.#isShown;
  }

  /** @param {string} email */
  async #save(email) {
    const { api, user, contactForm } = this.#options;
    const contact = await saveOwnEmail(api, user, email);
    this.#status.close();
    this.#isEditing = false;
    this.#isJustSaved = true;
    this.#form.fill("");
    contactForm.setEmail(contact);
    this.setContact(contact);
    this.announceChange();
  }

  #skip() {
    if (!this.#usableEmail) this.decline();
    this.#isEditing = false;
    this.#form.fill("");
    this.#changed();
  }

  #edit() {
    this.#isEditing = true;
    this.#form.fill(this.#contact.email);
    this.#changed();
    this.#form.focus();
  }

  #changed() {
    this.#render();
    this.#options.chat.extraRowsChanged();
  }

  /** The address that later answers go to, or "". */
  get answerEmail() {
    return this.#mailWorks && !this.#contact.unsubscribed ? this.#usableEmail : "";
  }

  get #usableEmail() {
    return this.#contact.email === this.#bouncedEmail ? "" : this.#contact.email;
  }

  get #mayAsk() {
    return (this.#mailWorks || this.#isMailOff) && site.contact.ask !== "off";
  }

  #render() {
    const { availability, contactForm, turn } = this.#options;
    const [email, { unsubscribed }] = [this.#usableEmail, this.#contact];
    const hadFocus = this.#root.contains(document.activeElement);
    const isDeclined = Date.now() < Number(browserStorage.get(DECLINED_KEY)) + DECLINED_MS;
    const isFree = this.#isShown && !contactForm.isOpen; // one question at a time
    const lacksAddress = isFree && this.#mayAsk && !email;
    const isAsking = isFree && (this.#isEditing || (lacksAddress && !isDeclined));
    const hasCard = (this.#mailWorks || this.#mayAsk) && email !== "" && !isAsking;
    const isPromised = hasCard && this.#mailWorks && !unsubscribed;
    const isThanked = isPromised && this.#isJustSaved && isFree;
    // Beside "Not sent yet", promise nothing. Only the question for the address stays.
    const isStalled = this.#options.chat.unsent.some(({ isOverdue }) => isOverdue);
    const isInUse = hadFocus || this.#isEditing || this.#form.hasInput;
    const isHeld = turn.isBotWorking && !isInUse;

    const texts = this.#isMailOff ? TEXTS_WITHOUT_MAIL : TEXTS_WITH_MAIL;
    const sentences = this.#needsAnswer && !isStalled ? [availability.describeWait()] : [];
    if (email !== this.#contact.email) sentences.push(t("address.bounced", { email: this.#bouncedEmail }));
    if (isAsking || (isPromised && this.#isJustSaved)) sentences.push(t(texts.question));
    else if (!isPromised && isFree) sentences.push(t("address.in_chat"));
    setText(byId("follow-up-text", HTMLElement), sentences.join(" "));
    const cardTitle = t(unsubscribed ? "address.unsubscribed" : texts.saved);
    setText(byId("address-title", HTMLElement), cardTitle);
    setText(byId("address-saved", HTMLElement), email);
    setText(byId("address-submit", HTMLElement), t(texts.submit));
    setText(byId("address-skip", HTMLElement), t(email ? "message.cancel" : "contact.skip"));
    byId("address-card", HTMLElement).classList.toggle("promised", isPromised);
    const parts = {
      "follow-up": this.#isShown && !isHeld && (isAsking || !isStalled),
      "address-card": hasCard,
      "address-hint": isFree && this.#mailWorks && unsubscribed,
      "address-change": isFree,
      "address-name": isFree && contactForm.lacksName,
      "address-add": lacksAddress && !isAsking,
      "address-thanks": isThanked,
    };
    for (const [id, isShown] of Object.entries(parts)) byId(id, HTMLElement).hidden = !isShown;
    if (isAsking && !this.#form.isOpen && !this.#isEditing) this.#startAsking();
    this.#form.toggle(isAsking);
    if (isAsking && !isHeld && this.#isFocusDue && !this.#options.offer.comesFirst) this.#focusSoon();
    if (hadFocus && !isAsking) this.#recoverFocus(isThanked);
  }

  #startAsking() {
    const texts = this.#unanswered.filter(({ msg, file }) => msg !== file?.name);
    this.#form.fill(lastAddress(texts.map(({ msg }) => msg).join("\n")));
    this.#isFocusDue = !this.#isMailOff; // otherwise the answer arrives in the chat, so the focus stays there
  }

  #focusSoon() {
    this.#isFocusDue = false;
    setTimeout(() => {
      this.#isFocusDue = this.#options.offer.comesFirst;
      if (this.#isFocusDue) return;
      const { composer } = this.#options.chat;
      const focused = document.activeElement;
      const isIdle = focused?.matches(`#log, ${NEWEST_ROW_SELECTOR}`) || byId("composer", HTMLElement).contains(focused);
      const isWriting = composer.text !== "" || composer.hasFiles || this.#form.hasInput;
      if (isIdle && !isWriting && isPageVisible() && document.hasFocus()) this.#form.focus();
    }, FOCUS_DELAY_MS);
  }

  /**
   * Move the focus if its element was hidden, without opening an on-screen keyboard.
   * @param {boolean} isFinished whether the customer has been invited to leave
   */
  #recoverFocus(isFinished) {
    const focused = document.activeElement;
    if (focused !== document.body && !focused?.closest("[hidden]")) return;
    const place = this.#root.hidden ? this.#log : this.#root;
    if (isFinished || hasTouchKeyboard()) place.focus({ preventScroll: true });
    else this.#options.chat.composer.focus();
  }
}

/**
 * Ignore the second click of a double click, which hits the button that the first one revealed.
 * @param {string} id
 * @param {() => void} action
 */
function onSingleClick(id, action) {
  byId(id, HTMLButtonElement).addEventListener("click", ({ detail }) => detail < 2 && action());
}
