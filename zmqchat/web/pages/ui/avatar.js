/** Avatars: an initial on a colour derived from the account, or the logo for the desk. */

import { make, setText } from "./dom.js";

const HUES = 6;

export function makeFace() {
  const face = make("span", "avatar");
  face.setAttribute("aria-hidden", "true"); // the name is shown next to it
  return face;
}

/**
 * @param {HTMLElement} face
 * @param {{account: string, shownName: string} | null} somebody null for the desk
 */
export function updateFace(face, somebody) {
  face.dataset.hue = somebody === null ? "desk" : String(hueOf(somebody.account));
  setText(face, somebody === null ? "" : firstLetter(somebody.shownName));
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
