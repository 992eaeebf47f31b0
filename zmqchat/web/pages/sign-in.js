/**
 * The sign-in page for agents: by name and password, by a one-time link, or by a password reset. An
 * agent who uses a link and has no password is asked to set one, since the link will not work again.
 *
 * @typedef {import("./net/account.js").Account} Account
 */

import { requestOwnNode, setFirstPassword, signIn } from "./net/account.js";
import { byId } from "./ui/dom.js";
import { describeError } from "./net/failures.js";
import {
  canResetPassword,
  checkResetLink,
  requestResetLink,
  resetPassword,
} from "./net/profile.js";
import { Refused, Unreachable } from "./net/rest.js";
import { activatePreferencesMenu } from "./ui/preferences-menu.js";
import { currentLanguage, t } from "./i18n.js";

const LINK = /^#(link|reset)=(.+)$/;
const DEFAULT_DESTINATION = "/desk";
const FIRST_START = "/welcome";

const signInForm = byId("sign-in", HTMLFormElement);
const firstForm = byId("first-password", HTMLFormElement);
const requestForm = byId("request-reset", HTMLFormElement);
const resetForm = byId("reset", HTMLFormElement);
const nameField = byId("name", HTMLInputElement);
const passwordField = byId("password", HTMLInputElement);
const resetName = byId("reset-name", HTMLInputElement);
const resetSent = byId("reset-sent", HTMLElement);
const query = new URLSearchParams(location.search);

activatePreferencesMenu();
onSubmit(signInForm, signInByPassword);
onSubmit(requestForm, sendResetLink);
byId("forgot", HTMLElement).addEventListener("click", () => attempt(signInForm, offerReset));
byId("back", HTMLElement).addEventListener("click", () => showForm(signInForm));
addEventListener("hashchange", () => {
  if (LINK.test(location.hash)) location.reload(); // a link was pasted into this tab
});
if (query.has("disabled")) {
  showProblem(signInForm, t("status.closed", { reason: t("refused.disabled") }));
}
nameField.focus();
await followLink();

/** Use the token in the URL, and remove it so that it is not copied or left in the history. */
async function followLink() {
  const [, kind, token] = LINK.exec(location.hash) ?? [];
  if (!token) return;
  history.replaceState(null, "", location.pathname + location.search);
  if (kind === "reset") {
    await attempt(signInForm, () => askForNewPassword(token), describeResetError);
  } else {
    await attempt(signInForm, () => signIn({ link: token }).then(proceed), describeLinkError);
  }
}

async function signInByPassword() {
  const name = nameField.value.normalize("NFC").trim();
  try {
    await proceed(await signIn({ name, password: passwordField.value }));
  } catch (error) {
    passwordField.focus();
    passwordField.select();
    throw error;
  }
}

/** @param {Account} account the account that has just signed in */
async function proceed(account) {
  const destination = await destinationFor(account);
  if (account.hasPassword) await leave(destination);
  else askForFirstPassword(account, destination);
}

/**
 * @param {Account} account
 * @param {string} destination
 */
function askForFirstPassword(account, destination) {
  const displayName = byId("display-name", HTMLInputElement);
  if (destination === FIRST_START) {
    const button = byId("save", HTMLElement);
    button.dataset["i18n"] = "first_password.continue";
    button.textContent = t("first_password.continue");
  }
  showAccountForm(firstForm, account.user);
  displayName.value = account.displayName;
  displayName.select();
  byId("later", HTMLElement).addEventListener("click", () => leave(destination));
  const save = async () => {
    await setFirstPassword(account, {
      password: byId("new-password", HTMLInputElement).value,
      displayName: displayName.value,
      email: byId("email", HTMLInputElement).value,
    });
    await leave(destination);
  };
  onSubmit(firstForm, save, describePasswordError);
}

async function offerReset() {
  if (await canResetPassword()) {
    resetName.value = nameField.value;
    resetSent.textContent = "";
    showForm(requestForm);
  } else {
    showProblem(signInForm, t("reset.unavailable"));
  }
}

async function sendResetLink() {
  resetSent.textContent = "";
  await requestResetLink(resetName.value, currentLanguage());
  resetSent.textContent = t("reset.sent");
}

/** @param {string} token */
async function askForNewPassword(token) {
  showAccountForm(resetForm, await checkResetLink(token));
  const password = byId("reset-password", HTMLInputElement);
  onSubmit(resetForm, () => resetPassword(token, password.value).then(proceed), describeResetError);
}

/** @param {HTMLFormElement} form */
function showForm(form) {
  for (const other of [signInForm, firstForm, requestForm, resetForm]) other.hidden = other !== form;
  partOf(form, "input:not([hidden])").focus();
}

/**
 * @param {HTMLFormElement} form
 * @param {string} user
 */
function showAccountForm(form, user) {
  partOf(form, "[name=username]").setAttribute("value", user); // for password managers
  partOf(form, "strong").textContent = user;
  showForm(form);
}

/**
 * @param {HTMLFormElement} form
 * @param {string} text
 */
function showProblem(form, text) {
  partOf(form, ".problem").textContent = text;
}

/**
 * @param {HTMLFormElement} form
 * @param {string} selector
 */
function partOf(form, selector) {
  return /** @type {HTMLElement} */ (form.querySelector(selector));
}

/**
 * @param {HTMLFormElement} form
 * @param {() => Promise<void>} action
 * @param {typeof describeError} [describe]
 */
function onSubmit(form, action, describe) {
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    attempt(form, action, describe);
  });
}

/**
 * Run one action of a form at a time, and show its error.
 * @param {HTMLFormElement} form
 * @param {() => Promise<void>} action
 */
async function attempt(form, action, describe = describeError) {
  const button = /** @type {HTMLButtonElement} */ (partOf(form, "[type=submit]"));
  if (button.disabled) return;
  button.disabled = true;
  showProblem(form, "");
  try {
    await action();
  } catch (error) {
    showProblem(form, describe(error));
  }
  button.disabled = false;
}

/** @param {unknown} error */
function describeLinkError(error) {
  return hasCode(error, "sign_in_failed") ? t("sign_in.used_link") : describeError(error);
}

/** @param {unknown} error */
function describeResetError(error) {
  return hasCode(error, "sign_in_failed") ? t("reset.expired") : describePasswordError(error);
}

/** @param {unknown} error */
function describePasswordError(error) {
  const isWeak = hasCode(error, "bad_argument") && !String(error).includes("email:");
  return isWeak ? t("first_password.bad") : describeError(error);
}

/**
 * @param {unknown} error
 * @param {string} code
 */
function hasCode(error, code) {
  return error instanceof Refused && error.code === code;
}

/**
 * @param {string} destination
 * @returns {Promise<never>} pending, so that the form stays disabled
 */
function leave(destination) {
  location.replace(destination);
  return new Promise(() => {});
}

/**
 * Return the requested page, if any. Otherwise return the setup wizard for the admin of a new
 * installation, or the desk.
 * @param {Account} account
 */
async function destinationFor({ role }) {
  const wanted = query.get("next");
  if (wanted !== null) return onThisOrigin(wanted);
  try {
    const isNew = role === "admin" && (await requestOwnNode({ path: "/api/setup" })).data.isNew;
    return isNew ? FIRST_START : DEFAULT_DESTINATION;
  } catch (error) {
    if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
    return DEFAULT_DESTINATION;
  }
}

/**
 * Return the redirect target, which is always on this origin.
 * @param {string} wanted
 */
function onThisOrigin(wanted) {
  try {
    const url = new URL(wanted, location.origin);
    return url.origin === location.origin ? url.href : DEFAULT_DESTINATION;
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return DEFAULT_DESTINATION;
  }
}
