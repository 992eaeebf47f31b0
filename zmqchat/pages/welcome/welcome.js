/**
 * The setup wizard: four optional questions, the embed code, then the real chat to try.
 *
 * @typedef {object} StepControl
 * @property {HTMLElement} element
 * @property {() => Promise<boolean>} [save]
 * @property {() => void} [revert]
 *
 * @typedef {[question: string, answer: StepControl]} Step
 * @typedef {import("../settings/cards.js").Card} Card a group of settings, such as one site's
 */

import { makeAddPhoneButton } from "../shell/add-phone.js";
import { textControl } from "../shell/forms/controls.js";
import { link, liveRegion, row } from "../shell/forms/parts.js";
import { copyButton } from "../shell/forms/copy-button.js";
import { addressesControl, showLastSeen } from "../settings/website/addresses.js";
import { sendRepeatable, attempt, poll } from "../shell/forms/api.js";
import { getCard, loadCards } from "../settings/cards.js";
import { colourControl } from "../settings/website/colour.js";
import { makeDeveloperLink, makeEmbedCode, makeLocalhostWarning } from "../settings/website/embed-code.js";
import { Preview } from "../settings/website/preview.js";
import { makeQuickHours } from "../settings/hours/quick-hours.js";
import { reloadPage, Setting } from "../settings/setting.js";
import { currentSite } from "../settings/website/sites.js";
import { byId, make, setText } from "../ui/dom.js";
import { activatePreferencesMenu } from "../ui/preferences-menu.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { acceptInput } from "../ui/readiness.js";

const form = byId("step", HTMLFormElement);
const errorLabel = byId("problem", HTMLElement);
const skipButton = byId("skip", HTMLElement);
const backButton = byId("back", HTMLElement);

acceptInput();
activatePreferencesMenu();
watchLanguage(reloadPage);
if (await loadCards(errorLabel)) start(currentSite());

async function finish() {
  const { unconfirmedEmail: email } = await sendRepeatable("/api/setup/finish", {});
  byId("address-step", HTMLElement).hidden = !email;
  setText(byId("address-hint", HTMLElement), email ? t("own_address.unconfirmed", { email }) : "");
}

/** @param {Card} site */
function start(site) {
  const steps = makeSteps(site);
  const currentStep = () => history.state?.step ?? 0;
  const preview = new Preview(site).frame;
  const chat = Object.assign(make("iframe", "trial-chat"), { title: t("welcome.chat") });
  const update = () => {
    const isLast = currentStep() === steps.length - 1;
    show(steps, currentStep());
    preview.hidden = isLast;
    if (!isLast) return chat.remove();
    chat.src = site.version > 0 || site.inFile ? `/chat?site=${site.item}` : "/chat";
    preview.after(chat);
    attempt(errorLabel, finish);
  };
  const advance = () => {
    history.pushState({ step: currentStep() + 1 }, "");
    update();
  };
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    const index = currentStep();
    // A new tab, so that the chat on this page stays open for the answer.
    if (index === steps.length - 1) return void open("/desk", "zmqchat-inbox");
    if ((await steps[index][1].save?.()) !== false && index === currentStep()) advance();
  });
  skipButton.addEventListener("click", () => {
    steps[currentStep()][1].revert?.();
    advance();
  });
  backButton.addEventListener("click", () => history.back());
  addEventListener("popstate", update);
  byId("phone-step", HTMLElement).append(makeAddPhoneButton());
  byId("welcome", HTMLElement).append(preview);
  update();
}

/**
 * @param {Card} site
 * @returns {Step[]}
 */
function makeSteps(site) {
  const name = new Setting(site, "look.name", t("website.name"), textControl(), {
    help: t("welcome.name_hint"),
    isManualSave: true,
  });
  const address = new Setting(site, "origins", t("website.address"), addressesControl(), {
    help: t("welcome.address_hint"),
    isManualSave: true,
  });
  const colour = new Setting(site, "look.colour", t("website.colour"), colourControl(), {
    help: t("welcome.colour_hint"),
    isManualSave: true,
  });
  return [
    [t("welcome.name"), name],
    [t("welcome.address"), address],
    [t("welcome.hours"), makeQuickHours(getCard("support"))],
    [t("welcome.colour"), colour],
    [t("welcome.code"), makeCodeStep(site)],
    [t("welcome.ready"), makeTrialStep()],
  ];
}

/**
 * @param {Step[]} steps
 * @param {number} index
 */
function show(steps, index) {
  const [question, { element, save }] = steps[index];
  const count = steps.length - 1;
  const isLast = index === count;
  const heading = byId("question", HTMLElement);
  const position = isLast ? t("welcome.done") : t("welcome.position", { step: index + 1, count });
  setText(heading, question);
  setText(byId("position", HTMLElement), position);
  byId("progress", HTMLProgressElement).value = (index + 1) / count;
  byId("answer", HTMLElement).replaceChildren(element);
  setText(byId("next", HTMLElement), t(isLast ? "welcome.inbox" : "welcome.next"));
  byId("more", HTMLElement).hidden = !isLast;
  skipButton.hidden = !save;
  backButton.hidden = index === 0;
  form.hidden = false;
  (element.querySelector("input") ?? heading).focus();
}

/**
 * @param {Card} site
 * @returns {StepControl}
 */
function makeCodeStep(site) {
  const code = makeEmbedCode(site);
  const status = liveRegion("state-line");
  const addressLink = link(t("welcome.no_address"), "/settings/website");
  site.watch(() => {
    addressLink.hidden = site.values["origins"].length > 0;
    status.hidden = !addressLink.hidden;
  });
  poll(`/api/sites/${site.item}/status`, ({ sightings: detections }) => {
    showLastSeen(status, detections[0], t("welcome.waiting"));
  });
  const actions = row(copyButton(t("code.copy"), code), makeDeveloperLink(code));
  const parts = [...makeLocalhostWarning(), make("p", "", t("code.hint")), code, actions];
  return { element: make("div", "form-stack", ...parts, addressLink, status) };
}

/** @returns {StepControl} */
function makeTrialStep() {
  const steps = [t("welcome.try_write"), t("welcome.try_answer"), t("welcome.try_return")];
  return { element: make("ol", "trial-steps", ...steps.map((step) => make("li", "", step))) };
}
