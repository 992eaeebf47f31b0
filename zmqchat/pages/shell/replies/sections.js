/** The dialog that adds, renames, orders and deletes the sections of the help centre. */

import { confirmDialog, openDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { languageName } from "../../ui/languages.js";
import { rejectAutofill } from "../forms/autofill.js";
import { button, iconButton, liveRegion, setAriaLabel } from "../forms/parts.js";
import { titleOf } from "./library.js";
import { showProblemOf } from "./problems.js";

const MAX_TITLE_CHARS = 150;

/**
 * @param {import("./library.js").Library} library
 * @param {string} language the language of the titles
 * @returns {Promise<string | undefined>} the key of the first section that was added
 */
export async function editSections(library, language) {
  const known = library.sections.map(({ key }) => key);
  const title = t("sections.title", { language: languageName(language) });
  const [list, errorLabel] = [make("div"), liveRegion("problem", "alert")];
  const newTitle = makeTitleField(t("sections.new"), "");
  const addButton = button(t("replies.add_language"), add);
  const form = make("form", "reply-row", newTitle, addButton);
  const close = button(t("replies.close"), async () => (await add()) && dialog.close(), "");
  const dialog = make("dialog", "reply-dialog", make("h2", "", title), list, form, errorLabel, make("div", "answers", close));
  let lastChange = Promise.resolve(true);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    addButton.click();
  });
  newTitle.autofocus = true;
  show();
  await openDialog(setAriaLabel(dialog, title));
  await lastChange;
  return library.sections.find(({ key }) => !known.includes(key))?.key;

  /** @param {Parameters<typeof library.changeSection>[0]} change */
  function send(change) {
    return (lastChange = lastChange.then(() => showProblemOf(errorLabel, () => library.changeSection(change))));
  }

  async function add() {
    const typed = newTitle.value.trim();
    if (typed === "") return true;
    newTitle.value = "";
    const isAdded = await send({ titles: { [language]: typed } });
    if (isAdded) show();
    else newTitle.value ||= typed;
    return isAdded;
  }

  /** @param {number} [focused] the position of the row to focus */
  function show(focused = -1) {
    list.replaceChildren(...library.sections.map(makeRow));
    (list.children[focused]?.querySelector("input") ?? newTitle).focus();
  }

  /**
   * @param {import("./library.js").Section} section
   * @param {number} position
   */
  function makeRow({ key, titles }, position) {
    const name = titleOf({ titles }, language);
    const field = makeTitleField(name, titles[language] ?? "");
    rejectAutofill(field, () => (field.value = titles[language] ?? ""));
    field.addEventListener("change", () => send({ key, titles: { ...titles, [language]: field.value } }));
    const up = iconButton("up", t("sections.move_up", { name }), async () => {
      if (await send({ key, position: position - 1 })) show(position - 1);
    });
    const remove = iconButton("remove", t("files.remove", { name }), async () => {
      const answers = { yes: t("replies.delete"), no: t("message.cancel"), isDestructive: true };
      if ((await confirmDialog(t("sections.delete", { name }), answers)) && (await send({ key, delete: true }))) show();
    });
    up.disabled = position === 0;
    return make("div", "reply-row", field, up, remove);
  }
}

/**
 * @param {string} label
 * @param {string} value
 */
export function makeTitleField(label, value) {
  return setAriaLabel(Object.assign(make("input"), { value, placeholder: label, dir: "auto", maxLength: MAX_TITLE_CHARS }), label);
}
