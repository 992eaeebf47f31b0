/**
 * The "Appearance" page: the chat's name, colour, logo and texts, beside a preview.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { segmentedControl, switchControl, textControl } from "../../shell/forms/controls.js";
import { row } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCard } from "../cards.js";
import { colourControl } from "./colour.js";
import { logoControl } from "./logo.js";
import { Preview } from "./preview.js";
import { advanced, settingField } from "../setting.js";
import { currentSite, makeSiteMenu } from "./sites.js";
import { makeTextCards } from "./texts.js";

export function makeAppearancePage() {
  const site = currentSite();
  const preview = new Preview(site);
  const { aside, toggle } = preview.asColumn();
  const cards = [...makeSiteMenu(site), makeBrandCard(site), ...makeTextCards(site, preview)];
  return { cards, aside, actions: [toggle] };
}

/** @param {Card} site */
function makeBrandCard(site) {
  const name = textControl({ placeholder: t("service.name") });
  const position = segmentedControl([
    ["auto", t("website.automatic")],
    ["left", t("website.left")],
    ["right", t("website.right")],
  ]);
  const theme = segmentedControl([
    ["system", t("website.automatic")],
    ["light", t("settings.theme_light")],
    ["dark", t("settings.theme_dark")],
  ]);
  return make(
    "div",
    "form-card",
    settingField(site, "look.name", t("website.name"), name),
    settingField(site, "look.colour", t("website.colour"), colourControl()),
    settingField(site, "look.logo", t("logo.title"), logoControl(), { help: t("logo.hint") }),
    advanced(
      row(
        settingField(site, "look.position", t("website.corner"), position),
        settingField(site, "look.theme", t("website.theme"), theme),
      ),
      settingField(getCard("support"), "show_agents", t("website.show_agents"), switchControl(), {
        help: t("website.show_agents_hint"),
      }),
    ),
  );
}
