/** The "Webhooks" page: add, test, pause and delete webhooks, and list their deliveries. */

import { guardUnload } from "../../compose/unload-guard.js";
import { formatFullTime } from "../../shell/relative-time.js";
import {
  checklistControl,
  input,
  switchControl,
  textControl,
  NO_AUTOCORRECT,
} from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { button, disclosure, formCard, hint, liveRegion, row } from "../../shell/forms/parts.js";
import { confirmDialog } from "../../ui/dialog.js";
import { icon, make, setText } from "../../ui/dom.js";
import { formatList, t } from "../../ui/i18n.js";
import { attempt, enqueue, request, TEST_TIMEOUT_MS } from "../../shell/forms/api.js";
import { addCard, Card, getCards } from "../cards.js";
import { assessServices } from "../channels/channel-health.js";
import { getHost, makeRow } from "../channels/row.js";
import { makeHealthLine, reloadHealth, watchHealth } from "../health.js";
import { describeProblem, makeDeliveryResult } from "../problems.js";
import { makeSecretSection } from "../secret.js";
import { saveAll, settingField } from "../setting.js";
import { teamOptions } from "../teams/teams.js";
import { whileSaving } from "../../ui/readiness.js";

/** @type {Record<string, import("../../ui/i18n.js").Key>} */
const EVENT_LABELS = {
  message: "webhooks.message",
  opened: "webhooks.opened",
  waiting: "webhooks.waiting",
  done: "webhooks.done",
  rated: "webhooks.rated",
  edited: "webhooks.edited",
  delivery: "webhooks.delivery",
  customer: "webhooks.customer",
  case: "webhooks.case",
};
const URL_INPUT_OPTIONS = {
  ...NO_AUTOCORRECT,
  inputMode: "url",
  placeholder: "https://shop.example/events",
};

/** The link to this page, with the health of all webhooks. */
export function makeWebhooksOverview() {
  const hosts = getCards("webhook").map(({ values }) => getHost(values.url));
  const summary = formatList(hosts) || t("overview.webhooks");
  const { element, show } = makeRow(
    icon("code"),
    t("pages.webhooks"),
    summary,
    "/settings/webhooks",
  );
  watchHealth((services) =>
    show(assessServices(services.filter(({ kind }) => kind === "webhook"))),
  );
  return make("div", "form-card", make("ul", "channels", element));
}

export function makeWebhooksPage() {
  const url = input(URL_INPUT_OPTIONS);
  const field = new Field(t("webhooks.new_url"), url);
  const add = button(t("webhooks.add"), create, "");
  const intro = make("p", "", t("webhooks.hint"));
  const form = formCard(t("webhooks.new"), intro, field.element, row(add));
  url.addEventListener("keydown", ({ key }) => key === "Enter" && add.click());
  url.addEventListener("input", () => field.clear());
  let newId = ""; // the same for each attempt, so that only one webhook is created
  guardUnload(() => url.value !== "");
  return {
    cards: [...getCards("webhook").map((card) => makeWebhookCard(card, url).element), form],
  };

  async function create() {
    if (!url.value.trim()) return field.showError(t("webhooks.no_url"));
    newId ||= Date.now().toString(36);
    const card = new Card({ section: "webhook", item: newId });
    try {
      await whileSaving(form, () => card.save({ url: url.value }, { url: null }));
    } catch (error) {
      return field.showError(describeProblem(error));
    }
    newId = "";
    addCard(card);
    url.value = "";
    const { element, secret } = makeWebhookCard(card, url);
    form.before(element);
    await secret.create();
  }
}

/**
 * @param {Card} card
 * @param {HTMLElement} nextFocus receives the focus when the webhook is deleted
 */
function makeWebhookCard(card, nextFocus) {
  const events = checklistControl(
    Object.entries(EVENT_LABELS).map(([kind, key]) => [kind, t(key)]),
  );
  const secret = makeSecretSection(card);
  const deliveries = makeDeliveryList(card);
  const [title, result] = [make("h2"), liveRegion()];
  const inactiveWarning = make("p", "problem", t("webhooks.inactive"));
  const errorLabel = liveRegion("problem", "alert");
  const actions = row(button(t("webhooks.test"), () => attempt(errorLabel, test)));
  if (!card.inFile) {
    actions.append(button(t("form.delete"), () => attempt(errorLabel, remove), "quiet"));
  }
  const element = make("section", "form-card", title, inactiveWarning);
  element.append(
    makeHealthLine("webhook", card),
    settingField(card, "url", t("website.address"), textControl(URL_INPUT_OPTIONS)),
    settingField(card, "events", t("webhooks.events"), events),
    makeTeamFilter(card),
    settingField(card, "paused", t("webhooks.pause"), switchControl(), {
      help: t("webhooks.pause_hint"),
    }),
  );
  element.append(secret.element, actions, errorLabel, result, deliveries.element);
  card.watch(() => {
    setText(title, card.values.url.split("/")[2] ?? card.item);
    inactiveWarning.hidden = ["stored", "file"].includes(card.secret);
  });
  return { element, secret };

  async function test() {
    if (!(await saveAll())) return setText(result, t("test.unsaved"));
    const progressHint = hint(t("test.sending"));
    result.replaceChildren(progressHint);
    const response = request(`/api/webhooks/${card.item}/test`, {}, TEST_TIMEOUT_MS);
    result.append(makeDeliveryResult(await response.finally(() => progressHint.remove())));
    await Promise.all([deliveries.reload(), reloadHealth()]);
  }

  async function remove() {
    const question = t("webhooks.delete_question", { url: card.values.url });
    if (!(await confirmDialog(question, { yes: t("form.delete"), no: t("form.cancel") }))) return;
    await enqueue(() => card.delete());
    element.remove();
    nextFocus.focus();
  }
}

/** @param {Card} card */
function makeTeamFilter(card) {
  const options = teamOptions(card.values.teams);
  if (options.length === 0) return "";
  const teams = checklistControl(options);
  const help = t("webhooks.teams_hint");
  return settingField(card, "teams", t("webhooks.teams"), teams, { help });
}

/** @param {Card} card */
function makeDeliveryList(card) {
  const list = make("div", "form-stack");
  const errorLabel = liveRegion("problem", "alert");
  const element = disclosure(t("webhooks.deliveries"), list, errorLabel);
  const reload = async () => element.open && attempt(errorLabel, load);
  element.addEventListener("toggle", reload);
  return { element, reload };

  async function load() {
    /** @type {{at: number, kind: string, ok: boolean, response: string}[]} */
    const deliveries = await request(`/api/webhooks/${card.item}/deliveries`);
    const entries = deliveries.map((delivery) => {
      const outcome = t(delivery.ok ? "webhooks.delivered" : "webhooks.failed");
      const kind = t(EVENT_LABELS[delivery.kind] ?? "webhooks.test_event");
      return makeDeliveryResult(
        delivery,
        [outcome, kind, formatFullTime(new Date(delivery.at))].join(" · "),
      );
    });
    list.replaceChildren(...(entries.length > 0 ? entries : [hint(t("webhooks.no_deliveries"))]));
  }
}
