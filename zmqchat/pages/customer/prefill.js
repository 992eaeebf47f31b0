/**
 * Puts the text of the widget's `open` call into the message field.
 *
 * The text becomes a draft only when the customer edits it. Until then it is not stored, and a later
 * text replaces it, so that a question about one product does not block that about the next.
 */
export class Prefill {
  /** @type {{text: string, hasContent: boolean} | null} */
  #composer = null;
  #text = "";

  /** @param {{text: string, hasContent: boolean}} composer must already show the stored draft */
  attach(composer) {
    const text = this.#text;
    this.#composer = composer;
    this.#text = "";
    this.offer(text);
  }

  /** @param {string} text */
  offer(text) {
    const composer = this.#composer;
    const isUnedited = this.#text !== "" && composer?.text === this.#text;
    if (!text.trim() || (composer?.hasContent && !isUnedited)) return;
    if (composer) composer.text = text;
    this.#text = composer?.text ?? text; // the field normalizes line breaks
  }
}

export const prefill = new Prefill();
