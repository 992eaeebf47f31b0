/**
 * The card with all API tokens, and its form for a new one.
 *
 * @typedef {import("../../net/staff.js").Colleague} Colleague
 * @typedef {import("../../profile/tokens.js").Token & {token: string}} CreatedToken
 */

import { Refused } from "../../client/rest.js";
import { goToSignIn } from "../../net/account.js";
import { SCOPE_LABELS, TokensCard } from "../../profile/tokens.js";
import { attempt, request } from "../../shell/forms/api.js";
import {
  checklistControl,
  input,
  menuControl,
  NO_AUTOCORRECT,
} from "../../shell/forms/controls.js";
import { copyButton } from "../../shell/forms/copy-button.js";
import { Field } from "../../shell/forms/field.js";
import { formatDuration } from "../../shell/forms/formats.js";
import { button, codeBlock, liveRegion, panel, row } from "../../shell/forms/parts.js";
import { staffName } from "../../shell/staff-name.js";
import { confirmDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { whileSaving } from "../../ui/readiness.js";

const TOKENS_PATH = "/api/tokens";
const DAYS = [7, 30, 90, 365];
const DEFAULT_DAYS = 90;

export function makeTokensCard() {
  const card = new TokensCard(TOKENS_PATH, t("tokens.intro"));
  const errorLabel = liveRegion("problem", "alert");
  const opener = button(t("tokens.new"), () => attempt(errorLabel, openForm));
  const footer = make("div", "", row(opener));
  /** @type {Map<CreatedToken["id"], HTMLElement>} */
  const secrets = new Map();
  card.onRevoked = (id) => secrets.get(id)?.remove();
  card.element.append(footer, errorLabel);
  return card.element;

  async function openForm() {
    footer.replaceChildren(makeForm(await request("/api/team/accounts"), showSecret, closeForm));
    footer.querySelector("input")?.focus();
  }

  function closeForm() {
    footer.replaceChildren(row(opener));
    opener.focus();
  }

  /** @param {CreatedToken} created */
  function showSecret({ id, name, token }) {
    const code = Object.assign(codeBlock(token), { dir: "ltr" });
    const copy = copyButton(t("form.copy"), code);
    const secret = panel(t("tokens.once", { name }), code, row(copy));
    secrets.set(id, secret);
    closeForm();
    footer.before(secret);
    copy.focus();
    card.tokens.refresh();
  }
}

/**
 * @param {Colleague[]} colleagues
 * @param {(created: CreatedToken) => void} onCreated
 * @param {() => void} onCancel
 */
function makeForm(colleagues, onCreated, onCancel) {
  const name = input({ ...NO_AUTOCORRECT, required: true, maxLength: 64 });
  const owner = makeOwnerControl(colleagues);
  const scopes = checklistControl(
    Object.entries(SCOPE_LABELS).map(([scope, label]) => [scope, `${t(label)} (${scope})`]),
  );
  const days = makeDaysControl(owner);
  const errorLabel = liveRegion("problem", "alert");
  const form = make(
    "form",
    "form-stack",
    new Field(t("tokens.name"), name).element,
    new Field(t("tokens.account"), owner.element).element,
    new Field(t("tokens.scopes"), scopes.element, t("tokens.admin_hint")).element,
    new Field(t("tokens.lifetime"), days.element).element,
    errorLabel,
    row(make("button", "", t("tokens.create")), button(t("form.cancel"), onCancel, "quiet")),
  );
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const body = {
      name: name.value.trim(),
      user: owner.get(),
      scopes: scopes.get(),
      days: days.get(),
    };
    if (body.scopes.length === 0) return setText(errorLabel, t("tokens.scopes_missing"));
    attempt(errorLabel, async () => {
      const created = await whileSaving(form, () => create(body));
      if (created) onCreated(created);
    });
  });
  return form;
}

/** @param {Colleague[]} colleagues */
function makeOwnerControl(colleagues) {
  const people = colleagues.filter(({ role, disabled }) => role !== "bot" && !disabled);
  const labels = new Map(
    people.map(({ user, displayName }) => [user, `${staffName(displayName)} (${user})`]),
  );
  return menuControl([null, ...labels.keys()], (user) => labels.get(user) ?? t("tokens.bot"));
}

/** @param {import("../../shell/forms/controls.js").Control} owner a personal token must expire */
function makeDaysControl(owner) {
  const control = menuControl([...DAYS, null], (days) =>
    days ? formatDuration(days, "day") : t("tokens.no_expiry"),
  );
  control.set(DEFAULT_DAYS);
  owner.element.addEventListener("change", () => {
    const isPersonal = owner.get() !== null;
    if (isPersonal && control.get() === null) control.set(DEFAULT_DAYS);
    control.element.lastElementChild?.toggleAttribute("disabled", isPersonal);
  });
  return control;
}

/**
 * @param {object} body
 * @returns {Promise<CreatedToken | null>} null if the admin must first sign in again
 */
async function create(body) {
  try {
    return await request(TOKENS_PATH, body);
  } catch (error) {
    if (!(error instanceof Refused && error.reason === "sign_in_again")) throw error;
  }
  const answers = { yes: t("sign_in.title"), no: t("form.cancel") };
  if (await confirmDialog(t("factor.sign_in_again"), answers)) goToSignIn("");
  return null;
}
