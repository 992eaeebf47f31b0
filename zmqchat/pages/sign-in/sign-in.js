/**
 * The page where agents sign in or reset their password. They sign in with a password, a passkey,
 * single sign-on or a one-time link. An agent who uses a link and has no password is asked to set
 * one, because the link works only once.
 *
 * @typedef {import("../net/account.js").Account} Account
 */

import { describeFactorError } from "../shell/factors/dialogs.js";
import { SUPPORTS_PASSKEYS } from "../shell/factors/passkeys.js";
import { runSecondStep, signInWithPasskey } from "../shell/factors/sign-in.js";
import { currentAccount, requestOwnNode, setFirstPassword, signIn, takeSignOutReason } from "../net/account.js";
import "../ui/cut-text.js";
import { byId, metaContent } from "../ui/dom.js";
import { describeError } from "../net/failures.js";
import {
  canResetPassword,
  checkResetLink,
  CONFIRMATION_KEY,
  requestResetLink,
  resetPassword,
} from "../net/profile.js";
import { Resource } from "../net/resource.js";
import { RateLimited, Refused, rethrowUnexpected, Unreachable } from "../client/rest.js";
import {
  completeSso,
  LINK_ERROR_KEY,
  readSsoSettings,
  startSso,
  takeLinkingFlag,
  takeSsoResponse,
} from "../net/sso.js";
import { activatePreferencesMenu } from "../ui/preferences-menu.js";
import { browserStorage, tabStorage } from "../ui/browser/storage.js";
import { currentLanguage, t, watchLanguage } from "../ui/i18n.js";
import { acceptInput, whileSaving } from "../ui/readiness.js";

const LINK_PATTERN = /^#(link|reset|confirm)=(.+)$/;
const GREETED_KEY = "zmqchat-greeted"; // set until the owner has chosen a password
const DEFAULT_DESTINATION = "/desk";
const SETUP_PATH = "/welcome";

const signInForm = byId("sign-in", HTMLFormElement);
const firstPasswordForm = byId("first-password", HTMLFormElement);
const invitationForm = byId("invitation", HTMLFormElement);
const requestForm = byId("request-reset", HTMLFormElement);
const resetForm = byId("reset", HTMLFormElement);
const nameField = byId("name", HTMLInputElement);
const passwordField = byId("password", HTMLInputElement);
const resetName = byId("reset-name", HTMLInputElement);
const resetStatus = byId("reset-sent", HTMLElement);
const sso = readSsoSettings();
const ssoResponse = takeSsoResponse();
const isLinking = takeLinkingFlag(); // whether an existing account is being linked to SSO
const query = new URLSearchParams(location.search);

acceptInput();
activatePreferencesMenu();
onSubmit(signInForm, signInWithPassword, describeSignInError);
onSubmit(requestForm, sendResetLink);
byId("forgot", HTMLElement).addEventListener("click", () => attempt(signInForm, offerReset));
byId("back", HTMLElement).addEventListener("click", () => showForm(signInForm));
addEventListener("hashchange", () => {
  if (LINK_PATTERN.test(location.hash)) location.reload(); // a link was pasted into this tab
});
const signOutReason = takeSignOutReason();
if (signOutReason === "ended") showError(signInForm, t("sign_in.ended"));
if (signOutReason === "disabled") showError(signInForm, t("refused.advice.disabled"));
nameField.value ||= new URLSearchParams(location.hash.slice(1)).get("name") ?? ""; // from a QR code
(nameField.value ? passwordField : nameField).focus();
if (sso.allowsPasswords && SUPPORTS_PASSKEYS) offerPasskey();
if (sso.isEnabled) offerSso();
if (ssoResponse) {
  const account = completeSso(ssoResponse).catch(redirectIfLinking);
  await attempt(signInForm, () => completeSignIn(account), describeSsoError);
}
await followLink();
if (browserStorage.get(GREETED_KEY) && !signInForm.hidden) await whileSaving(signInForm, resumeGreeting);

function offerSso() {
  const button = byId("sso", HTMLElement);
  const showLabel = () => {
    button.textContent = sso.name ? t("sso.sign_in_with", { name: sso.name }) : t("sso.sign_in");
  };
  showLabel();
  watchLanguage(showLabel);
  button.addEventListener("click", () => {
    attempt(signInForm, () => startSso(query.get("next") ?? ""), describeSsoError);
  });
  findElement(signInForm, "[type=submit]").classList.add("light");
  if (!sso.allowsPasswords) {
    for (const element of signInForm.querySelectorAll("label, input, button")) {
      element.setAttribute("hidden", "");
    }
  }
  button.hidden = false;
  button.focus();
}

/**
 * If account linking failed, show the error on the profile page. If the user stayed here and signed
 * in again, that could create a second account.
 * @param {unknown} error
 */
function redirectIfLinking(error) {
  if (!isLinking) throw error;
  tabStorage.set(LINK_ERROR_KEY, describeError(error));
  return redirect("/profile");
}

/** @param {unknown} error */
function describeSsoError(error) {
  if (hasCode(error, "sso_failed")) return `${describeError(error)} ${t("sso.emergency")}`;
  return hasCode(error, "name_in_use") ? t("sso.name_in_use") : describeError(error);
}

/** Use the token of an e-mailed or one-time link, and remove it from the URL and the history. */
async function followLink() {
  const [, kind, token] = LINK_PATTERN.exec(location.hash) ?? [];
  if (!token) return;
  history.replaceState(null, "", location.pathname + location.search);
  if (kind === "confirm") {
    tabStorage.set(CONFIRMATION_KEY, token);
    return redirect("/profile"); // which returns here if the agent must sign in first
  }
  if (kind === "reset") {
    return attempt(signInForm, () => askForNewPassword(token), describeResetError);
  }
  if (query.has("invited")) await waitForAcceptance();
  await attempt(signInForm, () => completeSignIn(signIn({ link: token })), describeLinkError);
}

/** The owner reloaded the page or opened the used link again, and may still be signed in. */
async function resumeGreeting() {
  browserStorage.set(GREETED_KEY, "");
  try {
    const account = await currentAccount();
    if (isDeskAccount(account) && !account.hasPassword) await completeSignIn(Promise.resolve(account));
  } catch (error) {
    rethrowUnexpected(error);
  }
}

/** @param {Account} account */
function isDeskAccount({ user }) {
  return user === metaContent("zmqchat-desk");
}

/** Mail scanners open links and run their scripts, which must not use up an invitation. */
async function waitForAcceptance() {
  showForm(invitationForm);
  await new Promise((resolve) => onSubmit(invitationForm, async () => resolve(null)));
  showForm(signInForm);
}

async function signInWithPassword() {
  const name = nameField.value.normalize("NFC").trim();
  try {
    await completeSignIn(signIn({ name, password: passwordField.value }));
  } catch (error) {
    passwordField.focus();
    passwordField.select();
    throw error;
  }
}

function offerPasskey() {
  const button = byId("passkey", HTMLElement);
  const signInAndRedirect = () => signInWithPasskey().then(chooseDestination).then(redirect);
  button.addEventListener("click", () => {
    attempt(signInForm, signInAndRedirect, (error) =>
      describeFactorError(error, "factor.wrong_passkey"),
    );
  });
  button.hidden = false;
}

/**
 * @param {Promise<Account>} signInRequest
 * @param {import("../shell/factors/dialogs.js").Send} [sendFactor] repeats the request, adding a second
 *   factor
 */
async function completeSignIn(signInRequest, sendFactor) {
  const account = await signInRequest.catch((error) => runSecondStep(error, sendFactor));
  if (account === null) return showForm(signInForm);
  const destination = await chooseDestination(account);
  if (account.hasPassword || account.sso || !sso.allowsPasswords) await redirect(destination);
  else askForFirstPassword(account, destination);
}

/**
 * @param {Account} account
 * @param {string} destination
 */
function askForFirstPassword(account, destination) {
  const displayName = byId("display-name", HTMLInputElement);
  displayName.value = account.displayName;
  byId("later", HTMLElement).addEventListener("click", () => redirect(destination));
  if (isDeskAccount(account)) greetOwner(account);
  else showAccountForm(firstPasswordForm, account.user);
  displayName.select();
  let isUnconfirmed = false; // an earlier attempt may still act, and cause a refusal
  const save = async () => {
    const password = byId("new-password", HTMLInputElement).value;
    const email = byId("email", HTMLInputElement).value;
    try {
      await setFirstPassword(account, { password, displayName: displayName.value, email });
    } catch (error) {
      isUnconfirmed ||= error instanceof Unreachable && !(error instanceof RateLimited);
      if (!isUnconfirmed) throw error;
      showError(firstPasswordForm, `${t("failed.unknown")} ${t("status.still_trying")}`);
      if (await stillNeedsPassword()) throw error;
      return askToSignIn(isDeskAccount(account) ? email : account.user);
    }
    browserStorage.set(GREETED_KEY, "");
    await redirect(destination);
  };
  onSubmit(firstPasswordForm, save);
}

/** Setting a password revokes the old cookie, so a refusal suggests that it is set. */
async function stillNeedsPassword() {
  const current = new Resource(currentAccount, () => {});
  await current.open("");
  const account = current.data;
  current.close();
  return account !== undefined && !account.hasPassword;
}

/** @param {string} name of an account whose new cookie was lost with the response */
function askToSignIn(name) {
  browserStorage.set(GREETED_KEY, "");
  nameField.value = name;
  showForm(signInForm);
  showError(signInForm, t("first_password.unconfirmed"));
  passwordField.focus();
}

/**
 * Adapt the form to the desk's account. Its name means nothing to the owner, who signs in with an
 * e-mail address instead. The form cannot be skipped, because customers would see that name.
 * @param {Account} account
 */
function greetOwner({ user, displayName }) {
  for (const element of firstPasswordForm.querySelectorAll(".for-colleagues")) element.remove();
  relabel("title", "owner.title");
  relabel("first-intro", "owner.intro");
  relabel("email-label", "owner.email");
  Object.assign(byId("email", HTMLInputElement), { required: true, autocomplete: "username" });
  if (displayName === user) byId("display-name", HTMLInputElement).value = "";
  browserStorage.set(GREETED_KEY, "yes");
  showForm(firstPasswordForm);
}

/**
 * @param {string} id
 * @param {import("../ui/i18n.js").Key} key
 */
function relabel(id, key) {
  const element = byId(id, HTMLElement);
  element.dataset["i18n"] = key;
  element.textContent = t(key);
}

async function offerReset() {
  if (await canResetPassword()) {
    resetName.value = nameField.value;
    resetStatus.textContent = "";
    showForm(requestForm);
  } else {
    showError(signInForm, t("reset.unavailable"));
  }
}

async function sendResetLink() {
  resetStatus.textContent = "";
  await requestResetLink(resetName.value, currentLanguage());
  resetStatus.textContent = `${t("reset.sent")} ${sso.isEnabled ? t("reset.sso") : ""}`.trim();
}

/** @param {string} token */
async function askForNewPassword(token) {
  showAccountForm(resetForm, await checkResetLink(token));
  const password = byId("reset-password", HTMLInputElement);
  /** @param {object} [factor] */
  const reset = (factor) => resetPassword(token, password.value, factor);
  onSubmit(resetForm, () => completeSignIn(reset(), reset), describeResetError);
}

/** @param {HTMLFormElement} form */
function showForm(form) {
  for (const other of [signInForm, invitationForm, firstPasswordForm, requestForm, resetForm]) {
    other.hidden = other !== form;
  }
  findElement(form, ":is(input, button):not([hidden])").focus();
}

/**
 * @param {HTMLFormElement} form
 * @param {string} user
 */
function showAccountForm(form, user) {
  findElement(form, "[name=username]").setAttribute("value", user); // for password managers
  findElement(form, "strong").textContent = user;
  showForm(form);
}

/**
 * @param {HTMLFormElement} form
 * @param {string} text
 */
function showError(form, text) {
  findElement(form, ".problem").textContent = text;
}

/**
 * @param {HTMLFormElement} form
 * @param {string} selector
 */
function findElement(form, selector) {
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
 * Run a form action and show any error. Does nothing while the form's previous action is running.
 * @param {HTMLFormElement} form
 * @param {() => Promise<void>} action
 */
async function attempt(form, action, describe = describeError) {
  showError(form, "");
  try {
    await whileSaving(form, action, form.querySelectorAll("button"));
  } catch (error) {
    showError(form, describe(error));
  }
}

/** @param {unknown} error */
function describeLinkError(error) {
  return hasCode(error, "sign_in_failed") ? t("sign_in.used_link") : describeError(error);
}

/** @param {unknown} error */
function describeResetError(error) {
  return hasCode(error, "sign_in_failed") ? t("reset.expired") : describeError(error);
}

/**
 * The node does not reveal whether an address is shared, so every address gets the hint.
 * @param {unknown} error
 */
function describeSignInError(error) {
  const mayBeShared = hasCode(error, "sign_in_failed") && nameField.value.includes("@");
  return mayBeShared ? [describeError(error), t("sign_in.shared_address")].join(" ") : describeError(error);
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
 * @returns {Promise<never>} never settles, so that the form stays disabled
 */
function redirect(destination) {
  location.replace(destination);
  return new Promise(() => {});
}

/**
 * Return the page to open after sign-in: the requested page, or else the desk. The admin of a new
 * installation gets the setup wizard instead of the desk.
 * @param {Account} account
 */
async function chooseDestination({ role, sso: isLinked }) {
  if (!isLinked && !sso.allowsPasswords) return "/profile"; // to link the account
  const requested = query.get("next");
  if (requested !== null) return toSafeRedirect(requested);
  try {
    const isNew = role === "admin" && (await requestOwnNode({ path: "/api/setup" })).data.isNew;
    return isNew ? SETUP_PATH : DEFAULT_DESTINATION;
  } catch (error) {
    rethrowUnexpected(error);
    return DEFAULT_DESTINATION;
  }
}

/**
 * Return the redirect target, which is always on this origin.
 * @param {string} requested
 */
function toSafeRedirect(requested) {
  try {
    const url = new URL(requested, location.origin);
    return url.origin === location.origin ? url.href : DEFAULT_DESTINATION;
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return DEFAULT_DESTINATION;
  }
}
