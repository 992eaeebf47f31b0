/**
 * Shows how far a bulk action is. Phones close a page without asking, so the tab's next page reports
 * an action that did not finish.
 */

import { tabStorage } from "../../ui/browser/storage.js";
import { setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showError, showToast } from "../../ui/toasts.js";

const STORAGE_KEY = "zmqchat-bulk-progress";
const WARNING_MS = 20_000;
const STALLED_MS = 2000;

export class BulkProgress {
  #done = 0;
  #count;
  #timer = 0;
  #toast = showToast("", "good", Infinity);

  /** @param {number} count */
  constructor(count) {
    this.#count = count;
    this.#show();
  }

  /** Some request is always pending, so "Still trying" is hidden until the progress stalls. */
  advance() {
    this.#toast.classList.add("advancing");
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#toast.classList.remove("advancing"), STALLED_MS);
    this.#done += 1;
    this.#show();
  }

  end() {
    this.#toast.remove();
    tabStorage.set(STORAGE_KEY, "");
  }

  #show() {
    setText(this.#toast, t("bulk.progress", { done: this.#done, count: this.#count }));
    tabStorage.set(STORAGE_KEY, `${this.#done}/${this.#count}`);
  }
}

export function reportInterruption() {
  const [done, count] = tabStorage.get(STORAGE_KEY).split("/").map(Number);
  tabStorage.set(STORAGE_KEY, "");
  if (done < count) showError(t("bulk.interrupted", { done, count }), WARNING_MS);
}
