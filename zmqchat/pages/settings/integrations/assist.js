/**
 * The card of the language model.
 *
 * @typedef {{contextTokens: number, overflow: string}} Profile what the last test found
 */

import { Refused } from "../../client/rest.js";
import { poll, request } from "../../shell/forms/api.js";
import { NO_AUTOCORRECT, textControl } from "../../shell/forms/controls.js";
import { describeModelError, MODEL_LIMITS } from "../../shell/model-requests.js";
import { make, setText } from "../../ui/dom.js";
import { currentLocale, t } from "../../ui/i18n.js";
import { makePasswordField } from "../password-field.js";
import { makeDeliveryResult } from "../problems.js";
import { advanced, settingField } from "../setting.js";
import { makeFirstAnswers } from "./first-answers.js";
import { explainLocalAddress, makeServiceCard } from "./service-card.js";

/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key>>} by the reason of a failure */
const ADVICE = {
  not_connected: "invalid.incomplete",
  restore_hold: "invalid.restore_hold",
  unreachable: "assist_card.check_address",
  not_found: "assist_card.check_address",
  bad_response: "assist_card.check_address",
  key_refused: "assist_card.check_key",
};
/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key[]>>} by what happens to long prompts */
const WARNINGS = {
  cuts: ["assist_card.cuts", "assist_card.limited", "assist_card.raise"],
  refuses: ["assist_card.limited", "assist_card.raise"],
  slow: ["assist_card.slow", "assist_card.limited"],
  rate_limited: ["assist_card.rate_limited", "assist_card.limited"],
  unknown: ["assist_card.unknown"],
};

/** @param {import("../cards.js").Card} card */
export function makeAssistCard(card) {
  const number = () => textControl({ inputMode: "numeric" });
  const { status, usage, reload } = watchStatus(card);
  const element = makeServiceCard(card, {
    title: `${t("assist.title")} · ${t("pages.assist")}`,
    intro: t("assist_card.intro"),
    exampleUrl: "https://ai.example/v1",
    disclosureKey: "assist_card.disclosure",
    fields: [
      settingField(card, "model", t("assist_card.model"), textControl(NO_AUTOCORRECT), {
        help: t("assist_card.model_hint"),
      }),
      makePasswordField(card, "url", t("assist_card.key"), t("assist_card.key_hint")),
      settingField(card, "daily_limit", t("assist_card.limit"), number(), { help: usage }),
      advanced(settingField(card, "timeout_s", t("assist_card.timeout"), number())),
    ],
    status,
    test,
  });
  element.append(makeFirstAnswers(card));
  return element;

  /** @param {AbortSignal} signal */
  async function test(signal) {
    try {
      await request("/api/assist/test", {}, MODEL_LIMITS.timeoutMs, signal);
    } catch (error) {
      if (!(error instanceof Refused && error.code === "service_failed")) throw error;
      return [
        makeDeliveryResult(
          { ok: false, response: error.data.detail || error.message },
          advise(error),
        ),
      ];
    }
    reload();
    return [makeDeliveryResult({ ok: true, response: "" }, t("assist_card.passed")), status];
  }

  /** @param {Refused} error */
  function advise(error) {
    const { reason } = error.data;
    if (reason === "not_public") return explainLocalAddress(card);
    if (reason === "prompt_too_long")
      return `${describeModelError(error)} ${t("assist_card.raise")}`;
    return reason in ADVICE ? t(ADVICE[reason]) : describeModelError(error);
  }
}

/** @param {import("../cards.js").Card} card */
function watchStatus(card) {
  const [status, usage] = [make("p"), make("span")];
  const reload = poll("/api/assist/status", ({ profile, usedToday }) => {
    setText(usage, t("assist_card.usage", { number: usedToday.toLocaleString(currentLocale()) }));
    setText(status, card.values.url ? describeProfile(profile) : "");
    status.hidden = !status.textContent;
  });
  card.watch(() => Object.keys(card.unsavedValues).length === 0 && reload());
  return { status, usage, reload };
}

/** @param {Profile | null} profile */
function describeProfile(profile) {
  if (!profile) return "";
  // A prompt takes two thirds of the context, and the node counts about two tokens per word.
  const number = (profile.contextTokens / 3).toLocaleString(currentLocale(), {
    maximumSignificantDigits: 2,
  });
  return (WARNINGS[profile.overflow] ?? []).map((key) => t(key, { number })).join(" ");
}
