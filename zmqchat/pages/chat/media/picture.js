/**
 * An inline picture, loaded as it approaches the viewport and unloaded once it is far away. Its
 * space is always reserved to avoid layout shifts. A click opens the lightbox.
 *
 * @typedef {import("../attachment.js").Attachment} Attachment
 */

import { make, setText } from "../../ui/dom.js";
import { describeError } from "../../net/failures.js";
import { Refused } from "../../client/rest.js";
import { openLightbox } from "./lightbox.js";
import { t } from "../../ui/i18n.js";

const PRELOAD_MARGIN = "600px";

/** @type {WeakMap<Element, (isNear: boolean) => void>} */
const proximityHandlers = new WeakMap();
/** @type {IntersectionObserver | null} */
let observer = null;

/**
 * Whether a download failed because the file of a stored message has been deleted.
 * @param {unknown} error
 */
export function isExpired(error) {
  return error instanceof Refused && error.code === "not_found";
}

/**
 * @param {Attachment["file"]} file
 * @param {() => Promise<Blob>} load
 * @param {import("./lightbox.js").GalleryItem[]} [gallery]
 */
export function makePicture({ name }, load, gallery) {
  const image = make("img");
  image.alt = "";
  const label = make("span", "words");
  const button = make("button", "picture", image, label);
  button.type = "button";
  const picture = new Picture(button, image, label, load);
  image.addEventListener("error", () => picture.onDecodeError());
  button.addEventListener("click", () => {
    if (picture.blob) openLightbox(picture.blob, name, button, gallery);
    else picture.fetch();
  });
  watchProximity(button, (isNear) => (isNear ? picture.fetch() : picture.unload()));
  return button;
}

/**
 * @param {HTMLElement} button
 * @param {Attachment} attachment
 */
export function updatePicture(button, { file }) {
  const hasExpired = button.dataset.picture === "expired";
  if (hasExpired) setText(/** @type {HTMLElement} */ (button.lastElementChild), t("files.expired"));
  button.title = file.name;
  setSpokenName(button);
}

/**
 * Name the file, and the reason if the button shows one instead of the picture.
 * @param {HTMLElement} button
 */
function setSpokenName(button) {
  const name = t("files.picture", { name: button.title });
  button.setAttribute("aria-label", `${name} ${button.textContent}`.trim());
}

class Picture {
  /** @type {Blob | null} */
  blob = null;
  #button;
  #image;
  #label;
  #load;
  #isNear = false;
  #isLoading = false;

  /**
   * @param {HTMLElement} button
   * @param {HTMLImageElement} image
   * @param {HTMLElement} label
   * @param {() => Promise<Blob>} load
   */
  constructor(button, image, label, load) {
    this.#button = button;
    this.#image = image;
    this.#label = label;
    this.#load = load;
    this.#setState("away", "");
  }

  async fetch() {
    this.#isNear = true;
    if (this.blob !== null || this.#isLoading || this.#button.dataset.picture === "expired") return;
    this.#isLoading = true;
    this.#setState("loading", "");
    try {
      const blob = await this.#load();
      if (this.#isNear) this.#show(blob);
      else this.#setState("away", "");
    } catch (error) {
      if (isExpired(error)) this.#showExpired();
      else this.#setState("failed", t("files.load_failed", { reason: describeError(error) }));
    } finally {
      this.#isLoading = false;
    }
  }

  unload() {
    this.#isNear = false;
    if (this.blob === null) return;
    this.blob = null;
    this.#revokeUrl();
    this.#setState("away", "");
  }

  /** Handle a file that was downloaded but cannot be decoded. */
  onDecodeError() {
    if (this.blob === null) return;
    this.#revokeUrl();
    this.#setState("failed", t("files.no_picture"));
  }

  /** @param {Blob} blob */
  #show(blob) {
    this.blob = blob;
    this.#image.src = URL.createObjectURL(blob);
    this.#setState("shown", "");
  }

  #showExpired() {
    this.#setState("expired", t("files.expired"));
    this.#button.setAttribute("aria-disabled", "true");
  }

  #revokeUrl() {
    URL.revokeObjectURL(this.#image.src);
    this.#image.removeAttribute("src");
  }

  /**
   * @param {"away" | "loading" | "shown" | "failed" | "expired"} state "away" means far from the
   *   viewport
   * @param {string} label
   */
  #setState(state, label) {
    this.#button.dataset.picture = state;
    setText(this.#label, label);
    setSpokenName(this.#button);
  }
}

/**
 * @param {Element} element
 * @param {(isNear: boolean) => void} onChange
 */
function watchProximity(element, onChange) {
  observer ??= new IntersectionObserver(onIntersection, {
    root: document.getElementById("log"),
    rootMargin: PRELOAD_MARGIN,
  });
  proximityHandlers.set(element, onChange);
  observer.observe(element);
}

/** @param {IntersectionObserverEntry[]} entries may include elements that have been removed */
function onIntersection(entries) {
  for (const entry of entries) proximityHandlers.get(entry.target)?.(entry.isIntersecting);
}
