/**
 * The "Website" channel: addresses, embed code and signed-in customers.
 *
 * @typedef {import("../cards.js").Card} Card
 */

import { menuControl, segmentedControl } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { codeBlock, disclosure, formCard, hint, row } from "../../shell/forms/parts.js";
import { copyButton } from "../../shell/forms/copy-button.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { addressesControl, correctAddresses } from "./addresses.js";
import { poll } from "../../shell/forms/api.js";
import { getCard } from "../cards.js";
import { buildTokenSamples, IDENTIFY_CALL } from "./code-samples.js";
import { makeDeveloperLink, makeEmbedCode, makeLocalhostWarning } from "./embed-code.js";
import { makeSecretSection } from "../secret.js";
import { advanced, settingField } from "../setting.js";
import { currentSite, makeDeleteSiteRow, makeSiteMenu } from "./sites.js";

/** @type {Record<string, import("../../ui/i18n.js").Key>} */
const IDENTITY_MODES = {
  optional: "identity.optional",
  required: "identity.required",
  off: "identity.off",
};

export function makeWebsitePage() {
  const site = currentSite();
  const code = makeEmbedCode(site);
  const codeCard = formCard(
    t("code.title"),
    make("p", "", t("code.hint")),
    code,
    row(copyButton(t("code.copy"), code, ""), makeDeveloperLink(code)),
    ...makeLocalhostWarning(),
  );
  const more = advanced(makeIdentityCard(site), makeDeleteSiteRow(site));
  return { cards: [...makeSiteMenu(site), makeAddressCard(site), codeCard, more] };
}

/** @param {Card} site */
function makeAddressCard(site) {
  const control = addressesControl();
  const field = settingField(site, "origins", t("website.address"), control, {
    suggest: correctAddresses,
  });
  /** @type {import("./addresses.js").LastSeen[] | undefined} */
  let lastSeenList;
  const show = () => lastSeenList && control.showStatuses(site.values["origins"], lastSeenList);
  site.watch(show);
  poll(`/api/sites/${site.item}/status`, (status) => {
    lastSeenList = status.sightings;
    show();
  });
  return make("div", "form-card", field);
}

/** @param {Card} site */
function makeIdentityCard(site) {
  const auth = getCard("auth");
  const mode = menuControl(Object.keys(IDENTITY_MODES), (value) => t(IDENTITY_MODES[value]));
  const details = make(
    "div",
    "form-stack",
    makeTokenSamples(site),
    settingField(auth, "identity", t("identity.who"), mode, { help: t("identity.who_hint") }),
  );
  // Without a secret, requiring a sign-in would lock every customer out.
  const isDefault = auth.values["identity"] === "optional";
  site.watch(() => (details.hidden = site.secret === "none" && isDefault));
  const intro = make("p", "", t("identity.hint"));
  return formCard(t("identity.title"), intro, makeSecretSection(site).element, details);
}

/** @param {Card} site */
function makeTokenSamples(site) {
  const samples = buildTokenSamples(site.item);
  const language = segmentedControl(Object.keys(samples).map((name) => [name, name]));
  const code = codeBlock(samples["PHP"]);
  language.set("PHP");
  language.element.addEventListener("change", () => setText(code, samples[language.get()]));
  return disclosure(
    t("identity.code"),
    new Field(t("identity.language"), language.element, t("identity.sign")).element,
    code,
    row(copyButton(t("form.copy"), code)),
    hint(t("identity.pass")),
    codeBlock(IDENTIFY_CALL),
  );
}
