/** Selects, adds and deletes sites. The selection persists across pages in the same browser tab. */

import { input, menuControl } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { button, liveRegion, row, setAriaLabel } from "../../shell/forms/parts.js";
import { confirmDialog, openDialog } from "../../ui/dialog.js";
import { make } from "../../ui/dom.js";
import { tabStorage } from "../../ui/browser/storage.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { attempt } from "../../shell/forms/api.js";
import { Card, getCards } from "../cards.js";
import { slugify } from "../../shell/forms/formats.js";
import { describeProblem } from "../problems.js";
import { navigate } from "../setting.js";
import { whileSaving } from "../../ui/readiness.js";
import { OutcomeUnknown } from "../../net/changes.js";

const STORAGE_KEY = "zmqchat-settings-site";
const DEFAULT_SITE_ID = "shop";
const MAX_ID_CHARS = 30;
/** Default values for a new site. The first site is stored only once it is edited. */
const DEFAULTS = Object.freeze({
  origins: [],
  chat_language: null,
  away_message: {},
  questions: {},
  question_articles: [],
  offer_articles: true,
  "look.name": null,
  "look.colour": null,
  "look.logo": null,
  "look.greeting": {},
  "look.position": "auto",
  "look.theme": "system",
  "contact.ask": "optional",
  "contact.when": "after",
  "contact.question": {},
});

/** A site that is not stored yet. Its main language defaults to the admin's language. */
class NewSite extends Card {
  /** @param {string} item */
  constructor(item) {
    super({ section: "site", item, values: { ...DEFAULTS, language: currentLanguage() } });
  }

  /**
   * @override
   * @param {import("../cards.js").Values} changes
   * @param {import("../cards.js").Values} [expected]
   * @param {boolean} [mayRepeat]
   */
  save(changes, expected, mayRepeat) {
    if (this.version > 0) return super.save(changes, expected, mayRepeat);
    const language = this.values["language"];
    return super.save({ language, ...changes }, { ...expected, language: null }, mayRepeat);
  }
}

export function requestedSite() {
  return new URLSearchParams(location.search).get("site");
}

export function currentSite() {
  const sites = getCards("site");
  const name = requestedSite() ?? (tabStorage.get(STORAGE_KEY) || DEFAULT_SITE_ID);
  tabStorage.set(STORAGE_KEY, name);
  const site = sites.find(({ item }) => item === name) ?? sites[0];
  return site ?? new NewSite(DEFAULT_SITE_ID);
}

/** @param {Card} card */
export function siteName({ section, values, item }) {
  return section === "site" ? (values["look.name"] ?? item) : t("sites.all");
}

/**
 * @param {Card} current
 * @param {Card[]} choices
 * @returns {Node[]} a menu, or nothing if there is only one choice
 */
export function makeSiteMenu(current, choices = getCards("site")) {
  if (choices.length < 2) return [];
  const menu = menuControl(choices, siteName);
  menu.set(current);
  menu.element.addEventListener("change", async () => {
    await navigate(`?site=${menu.get().item}`);
    menu.set(current); // reset the menu in case the user cancels the navigation
  });
  return [new Field(t("sites.menu"), menu.element).element];
}

export function askForSite() {
  const name = input();
  const field = new Field(t("sites.name"), name, t("sites.hint"));
  const cancel = button(t("form.cancel"), () => dialog.close());
  const answers = make("div", "answers", cancel, make("button", "", t("texts.add")));
  const form = make("form", "form-stack", field.element, answers);
  const dialog = setAriaLabel(make("dialog", "settings-dialog", form), t("sites.add"));
  let unconfirmedId = ""; // this site may exist, so another attempt must not create a second one
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (!name.value.trim()) return field.showError(t("sites.no_name"));
    const newSite = new NewSite(unconfirmedId || generateSiteId(name.value));
    try {
      await whileSaving(form, () => newSite.save({ "look.name": name.value }, { "look.name": null }));
      await navigate(`/settings/website?site=${newSite.item}`);
    } catch (error) {
      if (error instanceof OutcomeUnknown) unconfirmedId = newSite.item;
      field.showError(describeProblem(error));
    }
  });
  openDialog(dialog);
}

/** @param {Card} site */
export function makeDeleteSiteRow(site) {
  const errorLabel = liveRegion("problem", "alert");
  const remove = button(t("sites.delete"), () => attempt(errorLabel, () => deleteSite(site), describeProblem));
  const element = row(remove, errorLabel);
  site.watch(() => (element.hidden = site.inFile || site.version === 0));
  return element;
}

/** @param {Card} site */
async function deleteSite(site) {
  const question = t("sites.delete_question", { name: siteName(site) });
  if (!(await confirmDialog(question, { yes: t("form.delete"), no: t("form.cancel") }))) return;
  await site.delete();
  await navigate("/settings/channels");
}

/** @param {string} name as the user typed it */
function generateSiteId(name) {
  const baseId = slugify(name, MAX_ID_CHARS) ?? DEFAULT_SITE_ID;
  const usedIds = [DEFAULT_SITE_ID, ...getCards("site").map(({ item }) => item)];
  let id = baseId;
  for (let number = 2; usedIds.includes(id); number++) id = `${baseId}-${number}`;
  return id;
}
