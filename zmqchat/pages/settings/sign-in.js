/**
 * The "Sign-in" page: second factors and single sign-on.
 *
 * @typedef {import("./cards.js").Card} Card
 */

import { checklistControl, NO_AUTOCORRECT, switchControl, textControl } from "../shell/forms/controls.js";
import {
  button,
  codeBlock,
  formCard,
  hint,
  link,
  liveRegion,
  row,
} from "../shell/forms/parts.js";
import { copyButton } from "../shell/forms/copy-button.js";
import { confirmDialog } from "../ui/dialog.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { attempt, request, TEST_TIMEOUT_MS } from "../shell/forms/api.js";
import { getCard, getCards } from "./cards.js";
import { makeHealthLine, reloadHealth } from "./health.js";
import { makePasswordField } from "./password-field.js";
import { makeDeliveryResult } from "./problems.js";
import { advanced, hasUnsaved, saveAll, settingField } from "./setting.js";

export function makeSignInPage() {
  const card = getCard("sso");
  const provider = makeProviderCard(card);
  const groups = makeGroupsCard(card);
  const aside = make("div", "form-stack", makeUrlsCard(), makeTestCard(card));
  // Most shops have no company sign-in, so its form appears only on request.
  const setUp = button(t("form.set_up"), () => {
    showForm(true);
    provider.querySelector("input")?.focus();
  });
  const offer = formCard(t("sso.title"), hint(t("sso.intro")), row(setUp));
  showForm(Boolean(card.values["issuer"]) || hasUnsaved());
  return { cards: [makeFactorCard(), offer, provider, groups], aside };

  /** @param {boolean} isShown */
  function showForm(isShown) {
    offer.hidden = isShown;
    provider.hidden = groups.hidden = aside.hidden = !isShown;
  }
}

/** @param {Card} card */
function makeProviderCard(card) {
  const issuer = textControl({ ...NO_AUTOCORRECT, inputMode: "url" });
  return formCard(
    t("sso.title"),
    hint(t("sso.intro")),
    settingField(card, "issuer", t("sso.issuer"), issuer),
    settingField(card, "client_id", t("sso.client_id"), textControl(NO_AUTOCORRECT)),
    makePasswordField(card, "issuer", t("sso.secret"), t("sso.secret_hint")),
    settingField(card, "enabled", t("sso.enabled"), switchControl(), {
      help: link(t("sso.enabled_hint"), "/profile"),
      confirm: makeDisableConfirmation(t("sso.disable_question")),
    }),
    settingField(card, "create_accounts", t("sso.create"), switchControl(), {
      help: t("sso.create_hint"),
    }),
    settingField(card, "passwords", t("sso.passwords"), switchControl(), {
      help: t("sso.passwords_hint"),
      confirm: makeDisableConfirmation(
        `${t("sso.passwords_question")} ${t("sign_in.sessions_end")}`,
      ),
    }),
    advanced(
      settingField(card, "name", t("sso.name"), textControl()),
      settingField(card, "scopes", t("sso.scopes"), textControl(NO_AUTOCORRECT)),
    ),
  );
}

/**
 * @param {string} question
 * @returns {(isOn: boolean) => Promise<boolean>}
 */
function makeDisableConfirmation(question) {
  const answers = { yes: t("sso.switch_off"), no: t("form.cancel") };
  return async (isOn) => isOn || confirmDialog(question, answers);
}

/** @param {Card} card */
function makeGroupsCard(card) {
  const teams = getCards("team").map((team) => {
    const label = t("sso.team_groups", { name: team.values["name"] });
    return settingField(team, "sso_groups", label, groupsControl());
  });
  return formCard(
    t("sso.groups"),
    hint(t("sso.groups_hint")),
    settingField(card, "admin_groups", t("sso.admin_groups"), groupsControl()),
    settingField(card, "auditor_groups", t("sso.auditor_groups"), groupsControl()),
    settingField(card, "agent_groups", t("sso.agent_groups"), groupsControl(), {
      help: t("sso.agent_groups_hint"),
    }),
    ...teams,
    advanced(settingField(card, "groups_claim", t("sso.claim"), textControl(NO_AUTOCORRECT))),
  );
}

/**
 * One group per line, since LDAP group names contain commas.
 * @returns {import("../shell/forms/controls.js").Control}
 */
function groupsControl() {
  const element = Object.assign(make("textarea"), NO_AUTOCORRECT, { rows: 2 });
  return {
    element,
    get: () => element.value.split("\n").flatMap((line) => line.trim() || []),
    set: (groups) => (element.value = groups.join("\n")),
  };
}

function makeFactorCard() {
  const roles = checklistControl([
    ["admin", t("team.admin")],
    ["agent", t("team.agent")],
    ["auditor", t("roles.auditor")],
  ]);
  const card = getCard("auth");
  const help = t("factor.roles_hint");
  /** @param {string[]} selectedRoles */
  const confirm = async (selectedRoles) => {
    if (selectedRoles.every((role) => card.values["require_second_factor"].includes(role))) {
      return true;
    }
    const question = `${t("factor.require_question")} ${t("sign_in.sessions_end")}`;
    return confirmDialog(question, { yes: t("factor.require"), no: t("form.cancel") });
  };
  return formCard(
    t("factor.title"),
    settingField(card, "require_second_factor", t("factor.roles"), roles, { help, confirm }),
  );
}

function makeUrlsCard() {
  const redirectUrl = codeBlock(`${location.origin}/sign-in`);
  const logoutUrl = codeBlock(`${location.origin}/api/sso/logout`);
  return formCard(
    t("sso.addresses"),
    redirectUrl,
    row(copyButton(t("sso.copy_redirect"), redirectUrl)),
    logoutUrl,
    row(copyButton(t("sso.copy_logout"), logoutUrl)),
  );
}

/** @param {Card} card */
function makeTestCard(card) {
  const result = liveRegion("form-stack");
  const errorLabel = liveRegion("problem", "alert");
  card.watch(() => result.replaceChildren()); // a change makes the result outdated
  const test = async () => {
    if (!(await saveAll())) return setText(result, t("test.unsaved"));
    result.replaceChildren();
    const { problem, groups, hasRefreshToken } = await request("/api/sso/test", {}, TEST_TIMEOUT_MS);
    const title = t(problem ? "sso.test_failed" : "sso.test_passed");
    result.append(makeDeliveryResult({ ok: !problem, response: problem ?? "" }, title));
    reloadHealth();
    if (!groups) return;
    result.append(hint(t("sso.own_groups", { groups: groups.join(", ") || t("form.empty") })));
    if (!hasRefreshToken) result.append(make("p", "problem", t("sso.no_refresh")));
  };
  const testButton = button(t("sso.test"), () => attempt(errorLabel, test));
  const health = makeHealthLine("sso", card);
  return formCard(t("sso.connection"), health, row(testButton), result, errorLabel);
}
