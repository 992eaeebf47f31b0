/**
 * A field bound to one value of a card (a group of settings; see cards.js). The field saves on
 * blur, retries for a minute, and stores unsaved input in the tab so that it survives a reload.
 *
 * @typedef {import("./cards.js").Card} Card
 * @typedef {import("./cards.js").Values} Values
 * @typedef {import("../shell/forms/controls.js").Control} Control
 *
 * @typedef {object} Options
 * @property {string | Node} [help]
 * @property {boolean} [isManualSave] save only when `save` is called
 * @property {(value: any) => Promise<boolean>} [confirm] runs before a save; false cancels it
 * @property {(value: any) => Values} [relatedChanges] other changes to save with this one
 * @property {(value: any) => any} [suggest] suggests a correction for a rejected value
 * @property {Record<string, string>} [explanations] replace the usual error texts, by reason
 */

import { allowUnload, guardUnload } from "../compose/unload-guard.js";
import { rejectAutofill } from "../shell/forms/autofill.js";
import { Field } from "../shell/forms/field.js";
import { button, disclosure, row } from "../shell/forms/parts.js";
import { Refused, Unreachable } from "../client/rest.js";
import { REPEAT_FOR_MS } from "../net/changes.js";
import { tabStorage } from "../ui/browser/storage.js";
import { t } from "../ui/i18n.js";
import { enqueue, RETRY_MS } from "../shell/forms/api.js";
import { describeProblem, makeConflictPanel } from "./problems.js";
import { isEqual } from "./saving.js";

/** @type {Set<Setting>} */
const unsaved = new Set();

guardUnload(hasUnsaved);

export function hasUnsaved() {
  return unsaved.size > 0;
}

/** Save all fields and wait for pending writes. Returns whether everything is saved. */
export function saveAll() {
  for (const setting of unsaved) setting.save();
  return enqueue(async () => !hasUnsaved());
}

/**
 * Save all fields, then navigate. If a save fails, the browser asks for confirmation.
 * @param {string} url
 */
export async function navigate(url) {
  await saveAll();
  location.assign(url);
}

/** Reload without asking for confirmation: unsaved input is restored afterwards. */
export function reloadPage() {
  allowUnload();
  location.reload();
}

/** @param {ConstructorParameters<typeof Setting>} parameters */
export function settingField(...parameters) {
  return new Setting(...parameters).element;
}

/** @param {...Node} children rarely needed settings, hidden until the user asks for them */
export function advanced(...children) {
  return Object.assign(disclosure(t("form.advanced"), ...children), { className: "advanced" });
}

export class Setting {
  #card;
  #path;
  #control;
  #options;
  #field;
  #draftKey;
  /** @type {unknown} the stored value that the user's edit is based on */
  #baseValue;
  #isRejected = false; // prevents rejected input from being sent again on blur
  #isHeld = false; // old input is sent only at the user's request
  #retryEndTime = Infinity;
  /** @type {number | undefined} */
  #retryTimer;

  /**
   * @param {Card} card
   * @param {string} path
   * @param {string} label
   * @param {Control} control
   * @param {Options} [options]
   */
  constructor(card, path, label, control, options = {}) {
    this.#card = card;
    this.#path = path;
    this.#control = control;
    this.#options = options;
    this.#draftKey = card.draftKey(path);
    this.#field = new Field(label, control.element, options.help);
    this.element = this.#field.element;
    this.isLocked = card.locked.includes(path);
    this.#showStored();
    if (this.isLocked) {
      this.#field.lock(t("form.locked"));
      return;
    }
    card.watch(() => this.#onCardChange());
    this.#addListeners(control.element);
    this.#restoreDraft();
  }

  /** @param {unknown} value treated as if the user had entered it */
  setValue(value) {
    this.#control.set(value);
    this.#onInput();
    if (!this.#options.isManualSave) this.save();
  }

  /** @returns {Promise<boolean>} whether the field's value is now stored */
  save() {
    return enqueue(async () => {
      clearTimeout(this.#retryTimer);
      try {
        const isDue = unsaved.has(this) && !this.#isRejected && !this.#isHeld;
        if (isDue && Date.now() >= this.#retryEndTime) this.#hold(t("failed.unknown"));
        else if (isDue) await this.#send();
      } catch (error) {
        this.#showFailure(error);
      }
      return !unsaved.has(this);
    });
  }

  /** Discard the input and show the stored value. */
  revert() {
    if (!unsaved.delete(this)) return;
    tabStorage.set(this.#draftKey, "");
    delete this.#card.unsavedValues[this.#path];
    this.#showStored();
    this.#field.clear();
    this.#card.update();
  }

  /** @param {HTMLElement} element */
  #addListeners(element) {
    rejectAutofill(element, () =>
      this.#control.set(unsaved.has(this) ? this.#card.unsavedValues[this.#path] : this.#baseValue),
    );
    element.addEventListener("input", () => this.#onInput());
    if (this.#options.isManualSave) return;
    element.addEventListener("change", () => this.save());
    element.addEventListener("focusout", ({ relatedTarget }) => {
      if (!element.contains(/** @type {Node | null} */ (relatedTarget))) this.save();
    });
    element.addEventListener("keydown", ({ key, target }) => {
      if (key !== "Enter" || !(target instanceof HTMLInputElement)) return;
      this.#allowSending();
      this.save();
    });
  }

  #restoreDraft() {
    const draft = JSON.parse(tabStorage.get(this.#draftKey) || "null");
    if (draft === null) return;
    this.#baseValue = draft.base;
    this.#control.set(draft.value);
    this.#onInput();
    if (!this.#options.isManualSave) this.#hold("");
  }

  /** @param {string} explanation */
  #hold(explanation) {
    this.#isHeld = !this.#options.isManualSave;
    this.#retryEndTime = Infinity;
    const saveAgain = () => {
      this.#onInput();
      this.save();
    };
    const save = this.#makeButton(t("channels.save"), saveAgain, "light");
    const undo = this.#makeButton(t("form.undo"), () => this.revert(), "quiet");
    this.#field.showPending(row(explanation, save, undo));
    this.#onCardChange();
    // A restored field has no parent yet.
    queueMicrotask(() => unsaved.has(this) && this.#unfold());
  }

  #allowSending() {
    this.#isRejected = false;
    this.#isHeld = false;
    this.#retryEndTime = Infinity;
  }

  /** A folded message would be missed. */
  #unfold() {
    this.element.closest("details")?.setAttribute("open", "");
  }

  #showStored() {
    this.#baseValue = this.#card.values[this.#path];
    this.#control.set(this.#baseValue);
  }

  #onCardChange() {
    if (this.#card.isDeleted) return this.revert();
    if (this.#isHeld && isEqual(this.#control.get(), this.#card.values[this.#path])) this.revert();
    if (unsaved.has(this) || isEqual(this.#baseValue, this.#card.values[this.#path])) return;
    this.#showStored();
  }

  #onInput() {
    const value = this.#control.get();
    clearTimeout(this.#retryTimer); // a pending retry would save incomplete input
    unsaved.add(this);
    this.#allowSending();
    this.#field.clear();
    tabStorage.set(this.#draftKey, JSON.stringify({ value, base: this.#baseValue }));
    this.#card.unsavedValues[this.#path] = value;
    this.#card.update();
  }

  async #send() {
    const { confirm, relatedChanges } = this.#options;
    const [path, value] = [this.#path, this.#control.get()];
    if (confirm && !(await confirm(value))) return this.revert();
    this.#retryEndTime = Math.min(this.#retryEndTime, Date.now() + REPEAT_FOR_MS);
    const isOutdated = () => !isEqual(value, this.#control.get());
    try {
      const changes = { ...relatedChanges?.(value), [path]: value };
      await this.#card.save(changes, { [path]: this.#baseValue }, false);
    } catch (error) {
      if (error instanceof Refused && isOutdated()) return; // the newer input is saved separately
      throw error;
    }
    this.#baseValue = this.#card.values[path];
    if (unsaved.has(this) && isOutdated()) return this.#onInput();
    this.revert(); // replace the input with the value that the server stored
    this.#field.showSaved();
  }

  /** @param {unknown} error */
  #showFailure(error) {
    this.#isRejected = error instanceof Refused;
    this.#unfold();
    if (error instanceof Unreachable) {
      this.#field.showPending(t("form.offline"));
      this.#retryTimer = setTimeout(() => this.save(), RETRY_MS);
    } else if (error instanceof Refused && error.code === "setting_conflict") {
      this.#showConflict(error.data.card);
    } else {
      const text = describeProblem(error, this.#options.explanations);
      this.#field.showError(text, ...this.#makeFixButtons());
    }
  }

  #makeFixButtons() {
    const value = this.#control.get();
    const suggestion = this.#options.suggest?.(value) ?? value;
    const undo = this.#makeButton(t("form.undo"), () => this.revert(), "quiet");
    if (isEqual(suggestion, value)) return [undo];
    const label = t("form.use", { value: this.#describe(suggestion) });
    return [this.#makeButton(label, () => this.setValue(suggestion), "quiet"), undo];
  }

  /** @param {{values: Values, changedBy: string | null, changedAt: number | null}} card */
  #showConflict(card) {
    this.#card.update(card);
    const storedValue = card.values[this.#path];
    const overwrite = () => {
      this.#baseValue = storedValue;
      this.#onInput();
      this.save();
    };
    this.#field.showPending(
      makeConflictPanel(card, this.#describe(this.#baseValue), this.#describe(storedValue), [
        this.#makeButton(t("conflict.use_theirs"), () => this.revert(), "light"),
        this.#makeButton(t("conflict.save_mine"), overwrite, "light"),
      ]),
    );
  }

  /**
   * Create a button that moves the focus to the field, because a click removes the button.
   * @param {string} label
   * @param {() => void} action
   * @param {"light" | "quiet"} style
   */
  #makeButton(label, action, style) {
    const element = button(label, action, style);
    element.addEventListener("click", () => this.#field.focus());
    return element;
  }

  /** @param {unknown} value */
  #describe(value) {
    return (this.#control.describe?.(value) ?? [value].flat().join(", ")) || t("form.empty");
  }
}
