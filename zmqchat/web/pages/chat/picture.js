/**
 * An inline picture, loaded when it nears the viewport and released when it is far away. Its space
 * is always reserved to avoid layout shifts. A click opens the lightbox.
 *
 * @typedef {import("./attachment.js").Attachment} Attachment
 */

import { make, setText } from "../ui/dom.js";
import { failureWords } from "../net/failures.js";
import { showLarge } from "./lightbox.js";
import { say } from "../i18n.js";

const NEAR = "600px";

/** @type {WeakMap<Element, (isNear: boolean) => void>} */
const watched = new WeakMap();
/** @type {IntersectionObserver | null} */
let observer = null;

/**
 * @param {Attachment["file"]} file
 * @param {() => Promise<Blob>} load
 */
export function makePicture({ name }, load) {
  const image = make("img");
  image.alt = "";
  const words = make("span", "words");
  const button = make("button", "picture", image, words);
  button.type = "button";
  const picture = new Picture(button, image, words, load);
  image.addEventListener("error", () => picture.broken());
  button.addEventListener("click", () => {
    if (picture.blob) showLarge(picture.blob, name, button);
    else picture.fetch();
  });
  watch(button, (isNear) => (isNear ? picture.fetch() : picture.letGo()));
  return button;
}

/**
 * @param {HTMLElement} button
 * @param {Attachment} attachment
 */
export function updatePicture(button, { file }) {
  button.setAttribute("aria-label", say("files.picture", { name: file.name }));
  button.title = file.name;
}

class Picture {
  /** @type {Blob | null} */
  blob = null;
  #button;
  #image;
  #words;
  #load;
  #isNear = false;
  #isLoading = false;

  /**
   * @param {HTMLElement} button
   * @param {HTMLImageElement} image
   * @param {HTMLElement} words
   * @param {() => Promise<Blob>} load
   */
  constructor(button, image, words, load) {
    this.#button = button;
    this.#image = image;
    this.#words = words;
    this.#load = load;
    this.#enter("away", "");
  }

  async fetch() {
    this.#isNear = true;
    if (this.blob !== null || this.#isLoading) return;
    this.#isLoading = true;
    this.#enter("loading", "");
    try {
      const blob = await this.#load();
      if (this.#isNear) this.#show(blob);
      else this.#enter("away", "");
    } catch (error) {
      this.#enter("failed", say("files.load_failed", { reason: failureWords(error) }));
    } finally {
      this.#isLoading = false;
    }
  }

  letGo() {
    this.#isNear = false;
    if (this.blob === null) return;
    this.blob = null;
    this.#release();
    this.#enter("away", "");
  }

  /** Handle a file that was downloaded but cannot be decoded. */
  broken() {
    if (this.blob === null) return;
    this.#release();
    this.#enter("failed", say("files.no_picture"));
  }

  /** @param {Blob} blob */
  #show(blob) {
    this.blob = blob;
    this.#image.src = URL.createObjectURL(blob);
    this.#enter("shown", "");
  }

  #release() {
    URL.revokeObjectURL(this.#image.src);
    this.#image.removeAttribute("src");
  }

  /**
   * @param {"away" | "loading" | "shown" | "failed"} state
   * @param {string} words
   */
  #enter(state, words) {
    this.#button.dataset.picture = state;
    setText(this.#words, words);
  }
}

/**
 * @param {Element} element
 * @param {(isNear: boolean) => void} moved
 */
function watch(element, moved) {
  observer ??= new IntersectionObserver(tell, {
    root: document.getElementById("log"),
    rootMargin: NEAR,
  });
  watched.set(element, moved);
  observer.observe(element);
}

/** @param {IntersectionObserverEntry[]} entries includes removed elements */
function tell(entries) {
  for (const { target, isIntersecting } of entries) watched.get(target)?.(isIntersecting);
}
