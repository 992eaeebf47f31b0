/** The profile card that links an account to the identity provider. */

import { button, formCard, hint, link, liveRegion, row } from "../shell/forms/parts.js";
import { describeError } from "../net/failures.js";
import { Refused } from "../client/rest.js";
import { LINK_ERROR_KEY, linkAccount } from "../net/sso.js";
import { tabStorage } from "../ui/browser/storage.js";
import { t } from "../ui/i18n.js";
import { account } from "../shell/forms/api.js";

export function makeSsoLinkCard() {
  if (account.sso) return formCard(t("sso.title"), hint(t("sso.linked")));
  const errorLabel = liveRegion("problem", "alert");
  const linkButton = button(t("sso.link"), async () => {
    try {
      await linkAccount();
    } catch (error) {
      const isSignInTooOld = error instanceof Refused && error.code === "forbidden";
      const signInAgain = link(t("sso.sign_in_again"), "/sign-in?next=/profile");
      errorLabel.replaceChildren(isSignInTooOld ? signInAgain : describeError(error));
    }
  });
  setTimeout(() => showLinkError(errorLabel, linkButton)); // once the card is in the page
  return formCard(t("sso.title"), hint(t("sso.link_hint")), row(linkButton), errorLabel);
}

/**
 * Show why the previous attempt failed, if it did.
 * @param {HTMLElement} errorLabel
 * @param {HTMLElement} linkButton
 */
function showLinkError(errorLabel, linkButton) {
  const text = tabStorage.get(LINK_ERROR_KEY);
  if (!text) return;
  tabStorage.set(LINK_ERROR_KEY, "");
  errorLabel.append(text);
  if (account.role === "admin") errorLabel.append(" ", link(t("sso.test"), "/settings/sign-in"));
  linkButton.focus();
  errorLabel.scrollIntoView({ block: "center" });
}
