/**
 * Where a customer says how it was, once the conversation is done: a thumb, and a line if they like.
 * A node keeps it, and tells all pages of the customer.
 */

import { byId, setText } from "../ui/dom.js";
import { hasTouchKeyboard } from "../ui/enter-key.js";
import { KEY } from "../net/protocol.js";
import { ofBrowser } from "../ui/storage.js";
import { say, watchLanguage } from "../i18n.js";

const CLOSED = "zmqchat-rating-closed"; // "yes" until the customer writes on

/** Whoever comes next in this browser is asked again. */
export function forgetClosed() {
  ofBrowser.remember(CLOSED, "");
}

export class RatingForm {
  #form = byId("rating", HTMLFormElement);
  #line = byId("rating-line", HTMLInputElement);
  #comment = byId("rating-comment", HTMLElement);
  #thumbs = {
    good: byId("rating-good", HTMLButtonElement),
    bad: byId("rating-bad", HTMLButtonElement),
  };
  #send;
  /** @type {string | null} */
  #rating = null;
  #stored = ""; // the comment that a node has
  #isCommenting = false; // the customer has opened the comment, and not sent it since
  #unsent = ""; // the thumb that was chosen, until a node tells that it knows
  #hasAsked = false; // the customer was asked on this page, and may see what became of it
  #isLost = false; // whether what was sent of it may have gone with its connection

  /** @param {(event: object) => boolean} send */
  constructor(send) {
    this.#send = send;
    for (const [rating, thumb] of Object.entries(this.#thumbs)) {
      thumb.addEventListener("click", () => {
        this.#isCommenting = this.#line.value === this.#stored; // else it is sent with the thumb
        this.#rate(rating);
      });
    }
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#isCommenting = false;
      if (this.#rating) this.#rate(this.#rating);
    });
    byId("rating-skip", HTMLButtonElement).addEventListener("click", () => {
      ofBrowser.remember(CLOSED, "yes");
      this.#form.hidden = true;
      if (!hasTouchKeyboard()) byId("text", HTMLTextAreaElement).focus();
    });
    watchLanguage(() => this.#show());
  }

  /** There is a new connection. */
  connected() {
    this.#isLost = true;
  }

  /** @param {import("../net/protocol.js").Rated} rated */
  told({ mayRate, rating, msg }) {
    if (mayRate && this.#unsent && this.#isLost) return this.#rate(this.#unsent);
    this.#unsent = "";
    if (rating === null || this.#line !== document.activeElement) this.#line.value = msg;
    this.#rating = rating;
    this.#stored = msg;
    this.#hasAsked ||= mayRate && rating === null;
    this.#form.hidden = !mayRate || !this.#hasAsked || ofBrowser.recall(CLOSED) !== "";
    this.#show();
  }

  /** The customer writes on: the conversation is open again. */
  close() {
    this.#unsent = "";
    this.#hasAsked = false;
    forgetClosed();
    this.#form.hidden = true;
  }

  /** @param {string} rating */
  #rate(rating) {
    this.#unsent = rating;
    this.#isLost = !this.#send({ key: KEY.RATE, data: { rating, msg: this.#line.value } });
  }

  #show() {
    const isRated = this.#rating !== null;
    const isSent = isRated && this.#stored !== "" && !this.#isCommenting;
    for (const [rating, thumb] of Object.entries(this.#thumbs)) {
      thumb.setAttribute("aria-pressed", String(rating === this.#rating));
    }
    const thanks = isSent ? "rating.sent" : "rating.thanks";
    setText(byId("rating-words", HTMLElement), say(isRated ? thanks : "rating.question"));
    const hadFocus = this.#comment.contains(document.activeElement);
    this.#comment.hidden = !isRated || isSent;
    if (hadFocus && isSent) byId("text", HTMLTextAreaElement).focus();
  }
}
