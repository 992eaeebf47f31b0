/**
 * Lets the customer rate a closed conversation with a thumbs up or down and an optional comment.
 * The node stores the rating and sends it to all of the customer's pages.
 *
 * A typed comment is sent when the customer leaves the form. If a node can no longer accept it, it
 * moves to the message field.
 */

import { byId, setText } from "../ui/dom.js";
import { hasTouchKeyboard } from "../ui/enter-key.js";
import { KEY, MAX_COMMENT_BYTES, toWellFormed } from "../client/protocol.js";
import { checkLength } from "../compose/limits.js";
import { browserStorage, tabStorage } from "../ui/browser/storage.js";
import { isPageVisible } from "../ui/browser/visibility.js";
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
  #onReturned;
  /** @type {string | null} */
  #rating = null;
  #savedComment = ""; // the comment stored on the node
  #sentComment = ""; // the node may store it with masked numbers
  /** @type {object | null} waits for the comment's confirmation */
  #heldMessage = null;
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
   * @param {(comment: string) => void} onReturned gets a comment that can no longer be sent
   */
  constructor(user, send, onReturned) {
    const unsent = loadUnsent(user);
    this.#restoredRating = unsent?.rating ?? "";
    this.#input.value = unsent?.msg ?? "";
    this.#input.addEventListener("input", () => {
      this.#checkLength();
      this.#storeUnsent();
    });
    this.#user = user;
    this.#send = send;
    this.#onReturned = onReturned;
    for (const [rating, button] of Object.entries(this.#buttons)) {
      button.addEventListener("click", () => {
        // If the comment was edited, this click submits it and closes the comment field.
        this.#isCommenting = !this.#isEdited || !this.#checkLength();
        this.#sendRating(rating);
      });
    }
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      if (!this.#checkLength()) return this.#input.focus();
      this.#isCommenting = false;
      if (this.#rating) this.#sendRating(this.#rating);
    });
    byId("text", HTMLElement).addEventListener("focus", () => {
      if (!this.#isCommenting || this.#restoredRating) return;
      this.#isCommenting = this.#isEdited;
      this.#render();
    });
    byId("rating-skip", HTMLButtonElement).addEventListener("click", () => {
      if (this.#rating && !this.#checkLength()) return this.#input.focus();
      this.#sendComment();
      this.#restoredRating = "";
      browserStorage.set(DISMISSED_KEY, "yes");
      this.#form.hidden = true;
      this.#storeUnsent();
      if (!hasTouchKeyboard()) byId("text", HTMLTextAreaElement).focus();
    });
    document.addEventListener("visibilitychange", () => {
      // `resetRating` empties the storage, which a forgotten comment must not enter again.
      if (!isPageVisible() && !this.#restoredRating && tabStorage.get(UNSENT_KEY)) this.#sendComment();
    });
    watchLanguage(() => this.#render());
  }

  /**
   * A message ends the right to rate, and a node may store it before an earlier rating. So an unsent
   * comment takes its place, and it follows the confirmation, or else with the outbox's retry.
   * @param {{key?: number}} event
   * @returns {object} the event to send now
   */
  putCommentFirst(event) {
    if (event.key !== KEY.MESSAGE) return event;
    const rating = !this.#heldMessage && this.#commentedRating;
    this.#heldMessage = rating ? event : null;
    return rating ? this.#startRating(rating) : event;
  }

  /** Handle a lost connection. If no node has confirmed the rating, the next `update` call resends it. */
  disconnected() {
    this.#needsResend = true;
    this.#heldMessage = null;
  }

  /** @param {import("../client/protocol.js").RatingState} state */
  update({ mayRate, rating, msg }) {
    const isUnchanged = rating === this.#rating && msg === this.#savedComment;
    if (mayRate && this.#pendingRating && this.#needsResend) {
      if (isUnchanged) return this.#sendRating(this.#pendingRating);
      this.#restoredRating = this.#pendingRating; // another device may have rated since
    } else if (mayRate && this.#heldMessage && isUnchanged) return; // the confirmation is still to come
    if (this.#heldMessage) this.#send(this.#heldMessage);
    this.#heldMessage = null;
    const isConfirmed = this.#pendingRating && !this.#restoredRating && rating && this.#input.value === this.#sentComment;
    if (isConfirmed || (!this.#isEdited && !this.#restoredRating)) this.#input.value = msg;
    this.#pendingRating = "";
    const hasArrived = rating === this.#restoredRating && msg === this.#input.value;
    if (!mayRate || hasArrived) this.#restoredRating = "";
    if (this.#restoredRating) {
      this.#isCommenting = true;
      this.#wasShown = true;
    }
    this.#rating = this.#restoredRating || rating;
    this.#savedComment = msg;
    if (!mayRate) this.#returnComment();
    this.#wasShown ||= mayRate && rating === null;
    this.#form.hidden = !mayRate || !this.#wasShown || (browserStorage.get(DISMISSED_KEY) !== "" && !this.#restoredRating);
    this.#storeUnsent();
    this.#render();
  }

  /** Hide the form because a new customer message reopened the conversation. */
  close() {
    this.#returnComment();
    this.#pendingRating = "";
    this.#wasShown = false;
    this.#isCommenting = false;
    this.#restoredRating = "";
    resetRating();
    this.#form.hidden = true;
  }

  get #isEdited() {
    return this.#input.value !== this.#savedComment;
  }

  /** The rating to send with a comment that no node has, unless that is too long. */
  get #commentedRating() {
    return this.#isEdited && this.#checkLength() && (this.#pendingRating || this.#rating);
  }

  #sendComment() {
    const rating = this.#commentedRating;
    if (rating) this.#sendRating(rating);
  }

  #checkLength() {
    return checkLength(this.#input.value, MAX_COMMENT_BYTES, byId("rating-left", HTMLElement), byId("rating-problem", HTMLElement));
  }

  #returnComment() {
    if (this.#isEdited && this.#input.value.trim()) this.#onReturned(this.#input.value);
    this.#input.value = this.#savedComment;
  }

  /** @param {string} rating */
  #sendRating(rating) {
    this.#needsResend = !this.#send(this.#startRating(rating));
  }

  /**
   * @param {string} rating
   * @returns {object} the event to send
   */
  #startRating(rating) {
    this.#needsResend = false;
    this.#pendingRating = rating;
    this.#restoredRating = "";
    this.#storeUnsent();
    this.#sentComment = this.#checkLength() ? this.#input.value : this.#savedComment;
    return { key: KEY.RATE, data: { rating, msg: toWellFormed(this.#sentComment) } };
  }

  #storeUnsent() {
    const msg = this.#input.value;
    const rating = this.#pendingRating || this.#restoredRating || (this.#isEdited && this.#rating);
    tabStorage.set(UNSENT_KEY, rating ? JSON.stringify({ user: this.#user, rating, msg }) : "");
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
    this.#checkLength();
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
