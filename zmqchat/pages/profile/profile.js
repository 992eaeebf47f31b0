/** The profile page, where agents change their own details, alerts and password. */

import { requireSignIn } from "../shell/agent.js";
import { rejectAutofill } from "../shell/forms/autofill.js";
import { input, NO_AUTOCORRECT, switchControl } from "../shell/forms/controls.js";
import { Field } from "../shell/forms/field.js";
import { button, formCard, hint, row } from "../shell/forms/parts.js";
import { goToSignIn, setFirstPassword } from "../net/account.js";
import { describeError } from "../net/failures.js";
import { canResetPassword, changePassword, updateProfile, fetchProfile } from "../net/profile.js";
import { Refused } from "../client/rest.js";
import { readSsoSettings } from "../net/sso.js";
import { PreferencesCard } from "./alert-preferences.js";
import { account, credentials, enqueue } from "../shell/forms/api.js";
import { ConfirmAddressCard } from "./confirm-address.js";
import { DevicesCard } from "./devices.js";
import { FactorsCard } from "./factors.js";
import { makeSsoLinkCard } from "./sso-link.js";
import { makeOwnTokensCard } from "./tokens.js";
import { activateAppHeader, showAccount } from "../shell/app-header.js";
import { makeAvatar, updateAvatar } from "../ui/avatar.js";
import { byId, make, metaContent } from "../ui/dom.js";
import { uploadPicture } from "../shell/picture-upload.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { acceptInput, whileSaving } from "../ui/readiness.js";
import { keepLoaded, whenLoaded } from "../shell/forms/loading.js";
import { refuseIfStale } from "../shell/forms/stale.js";
import { OutcomeUnknown } from "../net/changes.js";

const cards = byId("cards", HTMLElement);
const sso = readSsoSettings();
const isDeskAccount = account.user === metaContent("zmqchat-desk");
const avatar = makeAvatar();
const alerts = new PreferencesCard();
const confirmAddress = new ConfirmAddressCard((changed) => {
  profile = changed;
  showProfile();
  whenLoaded(() => alerts.updateMailHint());
});
/** @type {import("../net/profile.js").Profile} */
let profile;
let seen = { displayName: "", email: "" }; // the stored values that the fields are based on

acceptInput();
activateAppHeader(account);
byId("profile-frame", HTMLElement).hidden = false;
const [canSendMail] = await Promise.all([whenLoaded(canResetPassword), loadProfile()]);
watchLanguage(() => location.reload());
render();

function loadProfile() {
  return new Promise((resolve) => {
    keepLoaded(fetchProfile, (loaded) => {
      profile = loaded;
      showProfile();
      resolve(loaded);
    });
  });
}

function render() {
  seen = { ...profile };
  const userName = signsInByEmail() ? [] : [hint(`${t("sign_in.account")}: ${account.user}`)];
  const consent = account.auditor ? [] : [makeConsentField()];
  cards.replaceChildren(
    confirmAddress.element,
    formCard(t("profile.about"), makeNameField(), makePictureField(), ...consent, ...userName),
    ...(sso.isEnabled ? [makeSsoLinkCard()] : []),
    new DevicesCard().element,
    ...(account.auditor ? [] : [alerts.element]),
    ...(account.sso || !sso.allowsPasswords ? [] : makeCredentialCards()),
    makeOwnTokensCard(),
  );
  showProfile();
}

/** The owner of the desk's account never chose its name, and does not need to know it. */
function signsInByEmail() {
  return isDeskAccount && profile.email !== "";
}

function makeCredentialCards() {
  const password = account.hasPassword
    ? [makeEmailCard(), makePasswordCard()]
    : [makeFirstPasswordCard()];
  return [...password, new FactorsCard().element];
}

function showProfile() {
  const { user, displayName, picture } = profile;
  updateAvatar(avatar, { account: user, displayName, picture });
  showAccount(profile);
  confirmAddress.show(profile);
}

/** @param {import("../net/profile.js").ProfileChange} changes */
async function update(changes) {
  const { displayName, email } = changes;
  await enqueue(async () => {
    refuseIfStale({ displayName, email }, seen, await fetchProfile());
    profile = await updateProfile(changes);
    if (displayName !== undefined) seen.displayName = profile.displayName;
    if (email !== undefined) seen.email = profile.email;
  });
  showProfile();
}

function makeNameField() {
  const name = input({ value: profile.displayName, autocomplete: "name", maxLength: 64 });
  const field = new Field(t("first_password.display_name"), name);
  rejectAutofill(name, () => (name.value = profile.displayName));
  name.addEventListener("change", () => save(field, () => update({ displayName: name.value })));
  return field.element;
}

function makePictureField() {
  const fileInput = input({ type: "file", accept: "image/*", hidden: true });
  const upload = button(t("profile.upload"), () => fileInput.click());
  const remove = button(t("profile.remove"), () => setPicture(null), "quiet");
  const field = new Field(t("profile.picture"), row(avatar, upload, remove, fileInput));
  remove.hidden = profile.picture === null;
  fileInput.addEventListener("change", () => {
    const file = fileInput.files?.[0];
    fileInput.value = ""; // so that the same file can be chosen again
    if (file) setPicture(file);
  });
  return field.element;

  /** @param {File | null} file */
  async function setPicture(file) {
    if (file === null) upload.focus(); // the remove button disappears
    await save(field, async () => update({ picture: file ? await uploadPicture(file) : "" }));
    remove.hidden = profile.picture === null;
  }
}

function makeConsentField() {
  const control = switchControl();
  const help = t(profile.showAgents ? "profile.public_hint" : "profile.public_off");
  const field = new Field(t("profile.public"), control.element, help);
  control.set(profile.isPublic);
  control.element.addEventListener("change", async () => {
    await whileSaving(field.element, () => save(field, () => update({ isPublic: control.get() })));
    control.set(profile.isPublic); // reverts the switch if saving failed
  });
  return field.element;
}

function makeEmailCard() {
  const email = input({ ...NO_AUTOCORRECT, inputMode: "email", autocomplete: "email" });
  email.value = profile.email;
  email.required = signsInByEmail();
  const help = [t("profile.email_hint"), canSendMail ? "" : t("profile.no_mail")].join(" ");
  const field = new Field(t("profile.email"), email, help);
  const current = makePasswordInput("current-password");
  const confirmation = new Field(t("profile.confirm"), current);
  const send = async () => {
    await update({ email: email.value, currentPassword: current.value });
    [email.value, current.value] = [profile.email, ""];
    await alerts.updateMailHint();
    if (profile.email && !profile.emailConfirmed) confirmAddress.element.focus();
  };
  const submit = () => save(field, send, { sign_in_failed: wrongPasswordHandler(confirmation) });
  const fields = [field, confirmation];
  return formCard(t("profile.recovery"), makeForm(fields, t("profile.save_email"), submit));
}

function makePasswordCard() {
  const [current, password] = [
    makePasswordInput("current-password"),
    makePasswordInput("new-password"),
  ];
  const confirmation = new Field(t("profile.current_password"), current);
  const field = new Field(t("first_password.password"), password, t("profile.password_hint"));
  const send = async () => {
    await changePassword(current.value, password.value);
    // `requireSignIn` also sends the new XSRF token to other tabs.
    credentials.useCookie((await requireSignIn()).xsrf);
    current.value = password.value = "";
  };
  const submit = () =>
    save(field, send, { sign_in_failed: wrongPasswordHandler(confirmation) });
  const fields = [confirmation, field];
  return formCard(t("sign_in.password"), makeForm(fields, t("profile.change_password"), submit));
}

/** Create the card for an agent who signed in with a link and skipped setting a password. */
function makeFirstPasswordCard() {
  const password = makePasswordInput("new-password");
  const field = new Field(t("first_password.password"), password);
  const send = async () => {
    await setFirstPassword(account, { password: password.value, displayName: profile.displayName });
    location.reload();
  };
  const submit = () =>
    save(field, send, { forbidden: () => field.showError(t("profile.needs_link")) });
  return formCard(t("sign_in.password"), makeForm([field], t("first_password.title"), submit));
}

/**
 * Password managers must see this input, which `input` would hide from them.
 * @param {"current-password" | "new-password"} autocomplete
 */
function makePasswordInput(autocomplete) {
  return Object.assign(make("input"), { type: "password", autocomplete, required: true });
}

/** @param {Field} field */
function wrongPasswordHandler(field) {
  return () => {
    field.showError(t("profile.wrong_password"));
    field.focus();
  };
}

/**
 * Create a form with a hidden account name for password managers.
 * @param {Field[]} fields
 * @param {string} label the submit button's label
 * @param {() => Promise<void>} submit
 */
function makeForm(fields, label, submit) {
  const name = signsInByEmail() ? profile.email : account.user;
  const user = input({ autocomplete: "username", value: name, hidden: true });
  const submitButton = make("button", "light", label);
  const controls = fields.map((field) => field.element);
  const element = make("form", "form-stack", user, ...controls, row(submitButton));
  element.addEventListener("submit", (event) => {
    event.preventDefault();
    for (const field of fields) field.clear();
    whileSaving(element, submit);
  });
  return element;
}

/**
 * Send a change and show the result next to its field.
 * @param {Field} field
 * @param {() => Promise<void>} send
 * @param {Record<string, () => void>} [errorHandlers] handlers by error code
 */
async function save(field, send, errorHandlers = {}) {
  field.clear();
  try {
    await send();
    field.showSaved();
  } catch (error) {
    const code = error instanceof Refused ? error.code : "";
    if (code === "unauthenticated") goToSignIn();
    else if (code in errorHandlers) errorHandlers[code]();
    else if (error instanceof OutcomeUnknown) field.showPending(describeError(error));
    else field.showError(describeError(error));
  }
}
