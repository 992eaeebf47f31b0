/** Renders an avatar: a picture, the desk's logo, or an initial on a coloured background. */

import { make } from "./dom.js";

const HUE_COUNT = 6;

export function makeAvatar() {
  const avatar = make("span", "avatar");
  avatar.setAttribute("aria-hidden", "true"); // the name is shown next to the avatar
  return avatar;
}

/**
 * @param {HTMLElement} avatar
 * @param {{account: string, displayName: string, picture?: string | null} | null} person null for
 *   the desk
 */
export function updateAvatar(avatar, person) {
  avatar.dataset.hue = person === null ? "desk" : String(getHue(person.account));
  avatar.style.backgroundImage = person?.picture ? `url(${JSON.stringify(person.picture)})` : "";
  // Not a text, which would count as a part of a button's label.
  avatar.dataset.initial = person === null || person.picture ? "" : getInitial(person.displayName);
}

/** @param {string} name */
function getInitial(name) {
  return (/\p{L}|\p{N}/u.exec(name)?.[0] ?? "").toLocaleUpperCase();
}

/** @param {string} account */
function getHue(account) {
  let hash = 0;
  for (const letter of account) hash = (hash * 31 + (letter.codePointAt(0) ?? 0)) % 65_521;
  return hash % HUE_COUNT;
}
