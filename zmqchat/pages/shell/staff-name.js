/** The names of team members, as their colleagues see them. */

import { t } from "../ui/i18n.js";

const BUILT_IN_ACCOUNT = document.querySelector("meta[name=zmqchat-desk]")?.getAttribute("content");

/** @param {string} displayName that of the first admin is the account name until they choose one */
export function staffName(displayName) {
  return displayName === BUILT_IN_ACCOUNT ? t("team.first_admin") : displayName;
}
