/**
 * Decides what the announcer says, and for how long a text stays in the page. The texts of one
 * moment become one line, because screen readers reorder or drop lines that appear together.
 *
 * @typedef {(texts: string[]) => string[]} Summarize shortens the texts that one moment has of a kind
 *
 * @typedef {object} SpeechOptions
 * @property {unknown} [key] of one moment's texts with this key, only the last is said
 * @property {string} [conversation] the one that the text is about
 * @property {Summarize} [summarize] also identifies the kind
 *
 * @typedef {SpeechOptions & {text: string}} Utterance
 */

export const MOMENT_MS = 250; // also lets a screen reader notice a live region that has moved
export const TYPING_PAUSE_MS = 700;
export const STAY_MS = 7000; // a reader may fetch the text only when its turn comes

export class Speech {
  #show;
  /** @type {Map<unknown, Utterance>} by key */
  #pending = new Map();
  /** @type {Map<() => void, Utterance[]>} by the function that removes their line */
  #shown = new Map();
  /** @type {number | undefined} */
  #timer;

  /** @param {(line: string) => () => void} show adds a line, and returns a function that removes it */
  constructor(show) {
    this.#show = show;
  }

  /**
   * @param {string} words without any, the key's text is taken back
   * @param {SpeechOptions} [options]
   */
  say(words, options = {}) {
    const text = words.replace(/\s+/g, " ").trim();
    const key = options.key ?? text;
    this.#pending.delete(key);
    if (text === "") return;
    this.#pending.set(key, { ...options, text });
    this.#timer ??= setTimeout(() => this.#flush(), MOMENT_MS);
  }

  /** Remove what was said, which a dialog would make new again, and give the rest a full moment. */
  restart() {
    for (const remove of this.#shown.keys()) this.#remove(remove);
    this.hold(MOMENT_MS);
  }

  /** Say nothing until the typing pauses, because each key discards a screen reader's queue. */
  hold(ms = TYPING_PAUSE_MS) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#flush(), ms);
  }

  /**
   * A shown text without a conversation is removed too, since it may name the customer.
   * @param {string | null} erased a conversation; null if it is unknown
   */
  forget(erased) {
    const isErased = (/** @type {Utterance} */ { conversation }) =>
      Boolean(conversation) && (erased === null || conversation === erased);
    for (const [key, utterance] of this.#pending) {
      if (isErased(utterance)) this.#pending.delete(key);
    }
    for (const [remove, utterances] of this.#shown) {
      if (utterances.some((one) => !one.conversation || isErased(one))) this.#remove(remove);
    }
  }

  #flush() {
    const utterances = [...this.#pending.values()];
    this.#pending.clear();
    this.#timer = undefined;
    if (utterances.length === 0) return;
    const remove = this.#show(listTexts(utterances).map(endSentence).join("\n"));
    this.#shown.set(remove, utterances);
    setTimeout(() => this.#remove(remove), STAY_MS);
  }

  /** @param {() => void} remove */
  #remove(remove) {
    if (this.#shown.delete(remove)) remove();
  }
}

/**
 * Say up to `limit` texts, and otherwise their count, followed by the `kept` newest.
 * @param {number} limit
 * @param {(count: number) => string} describeCount
 * @returns {Summarize}
 */
export function countAbove(limit, describeCount, kept = 0) {
  return (texts) =>
    texts.length > limit
      ? [describeCount(texts.length), ...texts.slice(texts.length - kept)]
      : texts;
}

/** @param {Utterance[]} utterances each kind takes the place of its first text */
function listTexts(utterances) {
  return utterances.flatMap((utterance) => {
    const { text, summarize } = utterance;
    if (!summarize) return [text];
    const kind = utterances.filter((other) => other.summarize === summarize);
    return kind[0] === utterance ? summarize(kind.map((other) => other.text)) : [];
  });
}

/** @param {string} text a full stop makes the voice pause before the next one */
function endSentence(text) {
  return /\p{P}$/u.test(text) ? text : `${text}.`;
}
