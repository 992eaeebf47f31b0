/**
 * Lets the customer rate a closed conversation with a thumbs up or down and an optional comment.
 * The node stores the rating and sends it to all of the customer's pages.
 */

import { byId, setText } from "../ui/dom.js";
import { hasTouchKeyboard } from "../ui/enter-key.js";
import { KEY } from "../client/protocol.js";
import { browserStorage, tabStorage } from "../ui/browser/storage.js";
import { t, watchLanguage } from "../ui/i18n.js";

const DISMISSED_KEY = "zmqchat-rating-closed"; // "yes" until the customer writes again
const UNSENT_KEY = "zmqchat-rating-unsent";

/** Forget an unsent rating, and that the form was dismissed. */
export function resetRating() {
  browserStorage.set(DISMISSED_KEY, "");
  tabStorage.set(UNSENT_KEY, "");
}

/**
 * @param {string} user
 * @returns {{rating: string, msg: string} | null}
 */
function loadUnsent(user) {
  try {
    const unsent = JSON.parse(tabStorage.get(UNSENT_KEY));
    return unsent.user === user ? unsent : null;
  } catch {
    return null; // missing or malformed
  }
}

export class RatingForm {
  #form = byId("rating", HTMLFormElement);
  #input = byId("rating-line", HTMLInputElement);
  #comment = byId("rating-comment", HTMLElement);
  #buttons = {
    good: byId("rating-good", HTMLButtonElement),
    bad: byId("rating-bad", HTMLButtonElement),
  };
  #send;
  /** @type {string | null} */
  #rating = null;
  #savedComment = ""; // the comment stored on the node
  #isCommenting = false; // whether the comment field is open and not yet submitted
  #pendingRating = ""; // the chosen rating, until a node confirms it
  #wasShown = false; // once shown, the form stays visible to display the result
  #needsResend = false; // whether the rating may have been lost when the connection dropped
  #user;
  // A rating from before a reload waits for the customer: there may be a newer answer to rate.
  #restoredRating;

  /**
   * @param {string} user
   * @param {(event: object) => boolean} send
   */
  constructor(user, send) {
    const unsent = loadUnsent(user);
    this.#restoredRating = unsent?.rating ?? "";
    this.#input.value = unsent?.msg ?? "";
    this.#input.addEventListener("input", () => this.#storeUnsent());
    this.#user = user;
    this.#send = send;
    for (const [rating, button] of Object.entries(this.#buttons)) {
      button.addEventListener("click", () => {
        // If the comment was edited, this click submits it and closes the comment field.
        this.#isCommenting = this.#input.value === this.#savedComment;
        this.#sendRating(rating);
      });
    }
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#isCommenting = false;
      if (this.#rating) this.#sendRating(this.#rating);
    });
    byId("text", HTMLElement).addEventListener("focus", () => {
      if (!this.#isCommenting || this.#restoredRating) return;
      this.#isCommenting = this.#input.value !== this.#savedComment;
      this.#render();
    });
    byId("rating-skip", HTMLButtonElement).addEventListener("click", () => {
      browserStorage.set(DISMISSED_KEY, "yes");
      this.#form.hidden = true;
      this.#storeUnsent();
      if (!hasTouchKeyboard()) byId("text", HTMLTextAreaElement).focus();
    });
    watchLanguage(() => this.#render());
  }

  /** Handle a reconnect. If no node has confirmed the rating, the next `update` call resends it. */
  connected() {
    this.#needsResend = true;
  }

  /** @param {import("../client/protocol.js").RatingState} state */
  update({ mayRate, rating, msg }) {
    if (mayRate && this.#pendingRating && this.#needsResend) {
      if (rating === this.#rating && msg === this.#savedComment) return this.#sendRating(this.#pendingRating);
      this.#restoredRating = this.#pendingRating; // another device may have rated since
    }
    this.#pendingRating = "";
    const hasArrived = rating === this.#restoredRating && msg === this.#input.value;
    if (!mayRate || hasArrived) this.#restoredRating = "";
    if (this.#restoredRating) {
      this.#isCommenting = true;
      this.#wasShown = true;
    } else if (rating === null || this.#input !== document.activeElement) {
      this.#input.value = msg;
    }
    this.#rating = this.#restoredRating || rating;
    this.#savedComment = msg;
    this.#wasShown ||= mayRate && rating === null;
    this.#form.hidden = !mayRate || !this.#wasShown || browserStorage.get(DISMISSED_KEY) !== "";
    this.#storeUnsent();
    this.#render();
  }

  /** Hide the form because a new customer message reopened the conversation. */
  close() {
    this.#pendingRating = "";
    this.#wasShown = false;
    this.#isCommenting = false;
    this.#restoredRating = "";
    resetRating();
    this.#form.hidden = true;
  }

  /** @param {string} rating */
  #sendRating(rating) {
    this.#pendingRating = rating;
    this.#restoredRating = "";
    this.#storeUnsent();
    this.#needsResend = !this.#send({ key: KEY.RATE, data: { rating, msg: this.#input.value } });
  }

  #storeUnsent() {
    const msg = this.#input.value;
    const isEdited = this.#isCommenting && msg !== this.#savedComment;
    const rating = this.#pendingRating || this.#restoredRating || (isEdited && this.#rating);
    const isUnsent = rating && !this.#form.hidden;
    tabStorage.set(UNSENT_KEY, isUnsent ? JSON.stringify({ user: this.#user, rating, msg }) : "");
  }

  #render() {
    for (const [rating, button] of Object.entries(this.#buttons)) {
      button.setAttribute("aria-pressed", String(rating === this.#rating));
    }
    const words = byId("rating-words", HTMLElement);
    words.dataset.spoken = `${t(this.#statusKey)} ${this.#spokenControls}`;
    setText(words, t(this.#statusKey));
    this.#input.placeholder = t(this.#rating === "bad" ? "rating.comment_bad" : "rating.comment");
    this.#input.setAttribute("aria-label", this.#input.placeholder);
    this.#toggleComment(this.#rating !== null && this.#isCommenting);
  }

  /** What appears with the words, and does not take the focus. */
  get #spokenControls() {
    if (this.#rating === null) return `${t("rating.good")}, ${t("rating.bad")}`;
    return this.#rating === "good" && this.#isCommenting ? t("rating.comment") : "";
  }

  /** @returns {import("../ui/i18n.js").Key} */
  get #statusKey() {
    if (this.#rating === null || this.#restoredRating) return "rating.question";
    if (this.#isCommenting) return this.#rating === "bad" ? "rating.sorry" : "rating.thanks";
    return this.#savedComment ? "rating.sent" : "rating.thanks";
  }

  /**
   * Show or hide the comment field. It opens above the buttons, so that they do not move, and
   * takes the focus only if it asks what went wrong.
   * @param {boolean} isShown
   */
  #toggleComment(isShown) {
    const hadFocus = this.#comment.contains(document.activeElement);
    const isOpenedByClick =
      isShown && this.#comment.hidden && this.#form.contains(document.activeElement);
    this.#comment.hidden = !isShown;
    this.#form.classList.toggle("commenting", isShown);
    if (isOpenedByClick && this.#rating === "bad" && !hasTouchKeyboard()) this.#input.focus();
    if (hadFocus && !isShown) byId(hasTouchKeyboard() ? "log" : "text", HTMLElement).focus();
  }
}
