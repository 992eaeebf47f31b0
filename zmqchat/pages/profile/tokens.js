/**
 * The card that lists and revokes API tokens: all of them in the settings, one's own in the profile.
 *
 * @typedef {import("../net/routes.js").Result<ApiPaths["/api/tokens"]["get"]>["data"][number]} Token
 */

import { serverNow } from "../client/clock.js";
import { nullIfNotFound } from "../client/rest.js";
import { attempt, request, sendRepeatable } from "../shell/forms/api.js";
import { formatTimeAgo, formatUpcoming } from "../shell/forms/formats.js";
import { keepLoaded } from "../shell/forms/loading.js";
import { button, ensureId, formCard, hint, liveRegion } from "../shell/forms/parts.js";
import { staffName } from "../shell/staff-name.js";
import { confirmDialog } from "../ui/dialog.js";
import { make } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

/** @type {Readonly<Record<string, import("../ui/i18n.js").Key>>} */
export const SCOPE_LABELS = {
  read: "tokens.read",
  draft: "tokens.draft",
  organise: "tokens.organise",
  send: "tokens.send",
  reports: "tokens.reports",
  erase: "tokens.erase",
  admin: "tokens.admin",
};

export class TokensCard {
  #list = make("ul", "tokens");
  #errorLabel = liveRegion("problem", "alert");
  /** @type {(id: Token["id"]) => void} */
  onRevoked = () => {};

  /**
   * @param {string} path of the list
   * @param {string} intro
   */
  constructor(path, intro) {
    this.element = formCard(t("tokens.title"), hint(intro), this.#list, this.#errorLabel);
    this.element.id = "api-tokens";
    this.element.tabIndex = -1;
    this.tokens = keepLoaded(
      () => request(path),
      (tokens) => this.#show(tokens),
    );
  }

  /** @param {Token[]} tokens */
  #show(tokens) {
    this.#list.replaceChildren(...tokens.map((token) => this.#makeRow(token)));
    if (tokens.length > 0) this.element.hidden = false;
  }

  /** @param {Token} token */
  #makeRow(token) {
    const name = make("strong", "", make("bdi", "", token.name));
    if (token.personal) name.append(" · ", make("bdi", "", staffName(token.displayName)));
    const times = [describeExpiry(token), describeUse(token)].filter(Boolean).join(" · ");
    const revoke = button(t("tokens.revoke"), () => this.#revoke(token), "quiet");
    revoke.setAttribute("aria-describedby", ensureId(name));
    const details = make("div", "", name, hint(describeScopes(token)), hint(times));
    return make("li", "form-row", details, revoke);
  }

  /** @param {Token} token */
  async #revoke({ id, name }) {
    const answers = { yes: t("tokens.revoke"), no: t("form.cancel"), isDestructive: true };
    if (!(await confirmDialog(t("tokens.revoke_question", { name }), answers))) return;
    await attempt(this.#errorLabel, async () => {
      await nullIfNotFound(sendRepeatable(`/api/tokens/${encodeURIComponent(id)}/revoke`, {}));
      this.onRevoked(id);
      this.element.focus({ preventScroll: true }); // the button is about to be removed
      await this.tokens.refresh();
    });
  }
}

/** The card appears only for an agent who has a token. */
export function makeOwnTokensCard() {
  const { element } = new TokensCard("/api/me/tokens", t("tokens.own"));
  element.hidden = true;
  return element;
}

/** @param {Token} token */
function describeScopes({ scopes }) {
  if (!scopes) return t("tokens.unscoped");
  return scopes.map((scope) => t(SCOPE_LABELS[scope])).join(" · ");
}

/** @param {Token} token */
function describeExpiry({ expiresAt }) {
  if (!expiresAt) return t("tokens.no_expiry");
  if (expiresAt <= serverNow()) return t("tokens.expired");
  return t("tokens.expires", { time: formatUpcoming(expiresAt) });
}

/** @param {Token} token one without `createdAt` does not record its use */
function describeUse({ createdAt, usedAt }) {
  if (usedAt) return t("devices.used", { time: formatTimeAgo(usedAt) });
  return createdAt ? t("tokens.unused") : "";
}
