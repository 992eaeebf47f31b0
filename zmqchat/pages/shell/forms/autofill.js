/** Keeps password managers from putting the user's own login into other fields. */

// Those of LastPass, 1Password, Bitwarden and Dashlane, which ignore `autocomplete`.
const IGNORE_ATTRIBUTES = {
  "data-lpignore": "true",
  "data-1p-ignore": "true",
  "data-bwignore": "true",
  "data-form-type": "other",
};
const FILLED_TYPES = ["text", "password", "email", "url", "tel"];

/** @param {HTMLInputElement} element */
export function hideFromPasswordManagers(element) {
  if (!FILLED_TYPES.includes(element.type)) return;
  for (const [name, value] of Object.entries(IGNORE_ATTRIBUTES)) element.setAttribute(name, value);
}

/**
 * Undo what an extension fills into a field that saves itself, before other listeners see it.
 * The focus proves nothing, since extensions click and focus a field first. Once the user has typed
 * in it, and until she leaves it, a writing aid may correct her text.
 * @param {HTMLElement} element an input, or a group of inputs
 * @param {() => void} restore
 */
export function rejectAutofill(element, restore) {
  /** @type {EventTarget | null} */
  let edited = null;
  /** @param {Event} event */
  const check = (event) => {
    const target = /** @type {HTMLInputElement} */ (event.target);
    if (event.isTrusted) edited = target;
    if (edited === target || !FILLED_TYPES.includes(target.type)) return;
    event.stopImmediatePropagation();
    restore();
  };
  for (const type of ["input", "change"]) element.addEventListener(type, check, { capture: true });
  element.addEventListener("focusout", () => {
    edited = null;
  });
}
