/**
 * Dialogs for using and adding a second factor, shared by the sign-in and profile pages. Each
 * one resolves to the result of the `send` callback, or to null if the user cancels.
 *
 * @typedef {object} Challenge
 * @property {string} challenge
 * @property {any} passkey WebAuthn options; null if the user has no passkey for this address
 * @property {boolean} hasTotp
 * @property {{secret: string, uri: string, qrCode: string}} setup only when adding a factor
 *
 * @typedef {(body: object) => Promise<any>} Send
 * @typedef {import("../../ui/i18n.js").Key} Key
 */

import { saveBlob } from "../../compose/download.js";
import { describeError } from "../../net/failures.js";
import { Refused } from "../../client/rest.js";
import { copyText } from "../../ui/browser/clipboard.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { IS_LOCALHOST } from "../forms/local-address.js";
import { createPasskey, getPasskey, SUPPORTS_PASSKEYS } from "./passkeys.js";
import { openDialog } from "../../ui/dialog.js";
import { whileSaving } from "../../ui/readiness.js";

/**
 * @param {Challenge} challenge
 * @param {Send} send
 */
export function askForFactor({ challenge, passkey, hasTotp }, send) {
  const dialog = new FactorDialog(t("factor.title"));
  if (passkey && SUPPORTS_PASSKEYS) {
    const usePasskey = async () => send({ challenge, passkey: await getPasskey(passkey) });
    dialog.add(
      button(t("factor.use_passkey"), () => dialog.run(usePasskey, "factor.wrong_passkey")),
    );
  } else if (!hasTotp) {
    dialog.add(hint(t("factor.passkey_elsewhere")));
  }
  const code = dialog.addInput(t(hasTotp ? "factor.any_code" : "factor.recovery_code"));
  dialog.add(hint(t("factor.lost")));
  return dialog.ask(() => send({ challenge, code: code.value }), "factor.wrong_code");
}

/**
 * @param {Challenge} challenge
 * @param {Send} send
 * @param {string} intro
 */
export async function addFactor({ challenge, passkey, setup }, send, intro) {
  const dialog = new FactorDialog(t("factor.add"));
  dialog.add(hint(intro), make("h3", "", t("factor.passkey")));
  if (passkey && SUPPORTS_PASSKEYS) {
    if (passkey.authenticatorSelection.requireResidentKey) {
      dialog.add(hint(t("factor.passkey_alone")));
    }
    const addPasskey = async () => send({ challenge, passkey: await createPasskey(passkey) });
    dialog.add(
      button(t("factor.add_passkey"), () => dialog.run(addPasskey, "factor.wrong_passkey")),
    );
  } else {
    const isLoopback = IS_LOCALHOST && location.hostname !== "localhost";
    const address = location.origin.replace(location.hostname, "localhost");
    dialog.add(hint(isLoopback ? t("factor.use_localhost", { address }) : t("factor.needs_https")));
  }
  const image = Object.assign(make("img"), { src: setup.qrCode, alt: t("factor.qr_code") });
  dialog.add(
    make("h3", "", t("factor.totp")),
    hint(t("factor.scan")),
    Object.assign(make("a", "", image), { href: setup.uri }),
    codeBlock(setup.secret.replace(/.{4}(?!$)/g, "$& ")),
  );
  const code = dialog.addInput(t("factor.app_code"), { inputMode: "numeric" });
  const result = await dialog.ask(() => send({ challenge, code: code.value }), "factor.wrong_code");
  if (result?.recoveryCodes.length) await showRecoveryCodes(result.recoveryCodes);
  return result;
}

/** @param {Send} send */
export function askForPassword(send) {
  const dialog = new FactorDialog(t("profile.confirm"));
  const field = dialog.addInput(t("profile.current_password"), {
    type: "password",
    autocomplete: "current-password",
  });
  return dialog.ask(() => send({ currentPassword: field.value }), "profile.wrong_password");
}

/** @param {string[]} codes */
export function showRecoveryCodes(codes) {
  const dialog = new FactorDialog(t("factor.save_codes"));
  const list = codeBlock(codes.join("\n"));
  const file = new Blob([`${list.textContent}\n`], { type: "text/plain" });
  const download = () => saveBlob(file, `${location.hostname}-recovery-codes.txt`);
  const copy = button(t("look.copy"), () => {
    if (copyText(list)) copy.textContent = t("look.copied");
  });
  dialog.add(hint(t("factor.codes_hint")), list);
  const doneButton = make("button", "", t("factor.codes_saved"));
  return dialog.show(copy, button(t("factor.download"), download), doneButton);
}

/**
 * @param {unknown} error
 * @param {Key} wrongInputKey the i18n key of the message for a wrong code, passkey or password
 */
export function describeFactorError(error, wrongInputKey) {
  if (error instanceof DOMException) {
    return t(error.name === "InvalidStateError" ? "factor.duplicate" : "factor.no_passkey");
  }
  const code = error instanceof Refused ? error.code : "";
  if (code === "unauthenticated") return t("factor.expired");
  return code === "sign_in_failed" ? t(wrongInputKey) : describeError(error);
}

class FactorDialog {
  #form = Object.assign(make("form"), { method: "dialog" });
  #element = make("dialog", "factor-dialog", this.#form);
  #errorLabel = make("p", "problem");
  /** @type {Promise<unknown> | null} */
  #pendingRequest = null;

  /** @param {string} title */
  constructor(title) {
    this.#element.setAttribute("aria-label", title);
    this.#errorLabel.setAttribute("role", "alert");
    this.add(make("h2", "", title));
  }

  /** @param {...Node} children */
  add(...children) {
    this.#form.append(...children);
  }

  /**
   * @param {string} label
   * @param {Partial<HTMLInputElement>} [properties]
   */
  addInput(label, properties) {
    const defaults = { autocomplete: "one-time-code", autocapitalize: "none", spellcheck: false };
    const input = Object.assign(make("input"), { required: true, ...defaults }, properties);
    this.add(make("label", "", label, input));
    return input;
  }

  /**
   * Show the dialog with Cancel and Verify buttons, and resolve to the result of `submit`.
   * @param {() => Promise<unknown>} submit
   * @param {Key} wrongInputKey
   */
  ask(submit, wrongInputKey) {
    this.#form.addEventListener("submit", async (event) => {
      event.preventDefault();
      await this.run(submit, wrongInputKey);
      this.#form.querySelector("input")?.select();
    });
    const cancel = button(t("message.cancel"), () => this.#element.close());
    return this.show(cancel, make("button", "", t("factor.verify")));
  }

  /**
   * @param {...HTMLElement} buttons
   * @returns {Promise<any>}
   */
  async show(...buttons) {
    this.add(this.#errorLabel, make("div", "answers", ...buttons));
    await openDialog(this.#element);
    // Cancelling cannot undo a request that has been sent, so wait for its result.
    return this.#pendingRequest?.catch(() => null) ?? null;
  }

  /**
   * Close the dialog if the action succeeds, or else show its error.
   * @param {() => Promise<unknown>} action
   * @param {Key} wrongInputKey
   */
  async run(action, wrongInputKey) {
    if (this.#pendingRequest) return;
    this.#errorLabel.textContent = "";
    try {
      await (this.#pendingRequest = whileSaving(this.#form, action));
      this.#element.close();
    } catch (error) {
      this.#pendingRequest = null;
      this.#errorLabel.textContent = describeFactorError(error, wrongInputKey);
      this.#errorLabel.scrollIntoView({ block: "nearest" });
    }
  }
}

/**
 * @param {string} label
 * @param {() => unknown} onclick
 * @returns {HTMLButtonElement}
 */
function button(label, onclick) {
  return Object.assign(make("button", "light", label), { type: "button", onclick });
}

/** @param {string} text */
function hint(text) {
  return make("p", "factor-hint", text);
}

/** @param {string} text */
function codeBlock(text) {
  return Object.assign(make("pre", "", text), { dir: "ltr" });
}
