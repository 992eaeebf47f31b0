/**
 * The sign-in page for agents: by name and password, or by a one-time link. An agent who uses a
 * link and has no password is asked to set one, since the link will not work again.
 */

import { setFirstPassword, signIn } from "./net/account.js";
import { byId } from "./ui/dom.js";
import { describeError } from "./net/failures.js";
import { Refused } from "./net/rest.js";
import { activatePreferencesMenu } from "./ui/preferences-menu.js";
import { t } from "./i18n.js";

const LINK = /^#link=(.+)$/;
const DEFAULT_DESTINATION = "/desk";

const form = byId("sign-in", HTMLFormElement);
const nameField = byId("name", HTMLInputElement);
const passwordField = byId("password", HTMLInputElement);
const problem = byId("problem", HTMLElement);
const button = /** @type {HTMLButtonElement} */ (form.querySelector("button"));

activatePreferencesMenu();
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  if (button.disabled) return; // Enter was pressed twice
  const name = nameField.value.normalize("NFC").trim();
  if (await trySignIn({ name, password: passwordField.value })) return;
  passwordField.focus();
  passwordField.select();
});

if (new URLSearchParams(location.search).has("disabled")) {
  problem.textContent = t("status.closed", { reason: t("refused.disabled") });
}
const link = takeLinkFromUrl();
if (!link || !(await trySignIn({ link }))) nameField.focus();

/**
 * Remove the link token from the URL, so that it is not copied or left in the history.
 * @returns {string | undefined}
 */
function takeLinkFromUrl() {
  const found = LINK.exec(location.hash)?.[1];
  if (found) history.replaceState(null, "", location.pathname + location.search);
  return found;
}

/**
 * Sign in and continue, or show the error.
 * @param {{name: string, password: string} | {link: string}} proof
 */
async function trySignIn(proof) {
  problem.textContent = "";
  button.disabled = true;
  try {
    const account = await signIn(proof);
    if (account.hasPassword) leave();
    else askForPassword(account);
    return true;
  } catch (error) {
    button.disabled = false;
    problem.textContent = errorMessage(error, "link" in proof);
    return false;
  }
}

/** @param {import("./net/account.js").Account} account */
function askForPassword(account) {
  form.hidden = true;
  const first = byId("first-password", HTMLFormElement);
  const displayName = byId("display-name", HTMLInputElement);
  const password = byId("new-password", HTMLInputElement);
  const save = /** @type {HTMLButtonElement} */ (first.querySelector("button"));
  byId("account", HTMLInputElement).value = account.user; // for password managers
  byId("own-account", HTMLElement).textContent = account.user;
  displayName.value = account.displayName;
  first.hidden = false;
  displayName.select();
  byId("later", HTMLButtonElement).addEventListener("click", leave);
  first.addEventListener("submit", async (event) => {
    event.preventDefault();
    save.disabled = true;
    try {
      await setFirstPassword(account, {
        password: password.value,
        displayName: displayName.value,
      });
      leave();
    } catch (error) {
      save.disabled = false;
      const isBad = error instanceof Refused && error.code === "bad_argument";
      const text = isBad ? t("first_password.bad") : describeError(error);
      byId("first-problem", HTMLElement).textContent = text;
    }
  });
}

function leave() {
  location.replace(destination(new URLSearchParams(location.search).get("next")));
}

/**
 * @param {unknown} error
 * @param {boolean} byLink
 */
function errorMessage(error, byLink) {
  const refused = byLink && error instanceof Refused && error.code === "sign_in_failed";
  return refused ? t("sign_in.used_link") : describeError(error);
}

/**
 * Return the redirect target, which is always on this origin.
 * @param {string | null} wanted
 */
function destination(wanted) {
  try {
    const url = new URL(wanted ?? DEFAULT_DESTINATION, location.origin);
    return url.origin === location.origin ? url.href : DEFAULT_DESTINATION;
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return DEFAULT_DESTINATION;
  }
}
