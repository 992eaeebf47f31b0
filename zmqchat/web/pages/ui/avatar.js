/** Avatars: an initial on a colour derived from the account, or the logo for the desk. */

import { make, setText } from "./dom.js";

const HUES = 6;

export function makeAvatar() {
  const avatar = make("span", "avatar");
  avatar.setAttribute("aria-hidden", "true"); // the name is shown next to it
  return avatar;
}

/**
 * @param {HTMLElement} avatar
 * @param {{account: string, shownName: string} | null} person null for the desk
 */
export function updateAvatar(avatar, person) {
  avatar.dataset.hue = person === null ? "desk" : String(hueOf(person.account));
  setText(avatar, person === null ? "" : firstLetter(person.shownName));
}

/** @param {string} name */
function firstLetter(name) {
  return (/\p{L}|\p{N}/u.exec(name)?.[0] ?? "").toLocaleUpperCase();
}

/** @param {string} account */
function hueOf(account) {
  let sum = 0;
  for (const letter of account) sum = (sum * 31 + (letter.codePointAt(0) ?? 0)) % 65_521;
  return sum % HUES;
}
