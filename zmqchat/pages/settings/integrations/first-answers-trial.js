/**
 * Tries first answers without answering a customer. The page sends one question at a time, so no
 * request is long, and leaving the page ends the trial.
 *
 * @typedef {{messages: string[], site: string, language: string}} Question
 */

import { renderFormatted } from "../../chat/formatting/render.js";
import { Refused } from "../../client/rest.js";
import { attempt, request, TEST_TIMEOUT_MS } from "../../shell/forms/api.js";
import { input, menuControl } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { button, disclosure, hint, liveRegion, row } from "../../shell/forms/parts.js";
import { describeModelError } from "../../shell/model-requests.js";
import { announce } from "../../ui/announcer.js";
import { make, setText } from "../../ui/dom.js";
import { currentLocale, t } from "../../ui/i18n.js";
import { getCards } from "../cards.js";
import { saveAll } from "../setting.js";
import { siteName } from "../website/sites.js";

const MAX_QUESTION_CHARS = 1000;
/** The next question may still get a result after these failures. */
const PASSING_FAILURES = ["timeout", "prompt_too_long", "empty", "cut", "too_large", "bad_output"];

/** @param {import("../cards.js").Card} card */
export function makeTrial(card) {
  let controller = new AbortController();
  const [notice, progress] = [hint(), make("p")];
  const [results, errorLabel] = [make("ul", "trial-results"), liveRegion("problem", "alert")];
  const text = input({ dir: "auto" });
  const limit = t("first_answers.question_hint", {
    number: MAX_QUESTION_CHARS.toLocaleString(currentLocale()),
  });
  const question = new Field(t("first_answers.question"), text, limit);
  const sites = getCards("site");
  const site = menuControl(sites, siteName);
  const tryTyped = button(t("first_answers.try_question"), startTyped);
  const tryRecent = button(t("first_answers.try_recent"), () =>
    start(() => request("/api/first-answers/questions")),
  );
  const cancel = button(t("form.cancel"), () => controller.abort(), "quiet");
  cancel.hidden = true;
  text.addEventListener("keydown", ({ key }) => key === "Enter" && tryTyped.click());
  addEventListener("pagehide", () => controller.abort());
  let model = "";
  card.watch(() => {
    const { url, model: name } = card.values;
    setText(notice, t("first_answers.try_hint", { host: url?.split("/")[2] ?? "" }));
    if (model === `${url} ${name}`) return;
    model = `${url} ${name}`; // the results describe another model
    clear();
  });
  /** @type {string[] | undefined} */
  let sitesWithArticles;
  const element = disclosure(
    t("first_answers.try"),
    notice,
    ...(sites.length > 1 ? [new Field(t("website.title"), site.element).element] : []),
    question.element,
    row(tryTyped, tryRecent, cancel),
    errorLabel,
    progress,
    results,
  );
  return { element, setSites };

  /** @param {string[]} names the sites with articles; results such as "No article" depend on them */
  function setSites(names) {
    if (sitesWithArticles && JSON.stringify(names) !== JSON.stringify(sitesWithArticles)) clear();
    sitesWithArticles = names;
  }

  function clear() {
    controller.abort();
    results.replaceChildren();
    setText(progress, "");
  }

  function startTyped() {
    const typed = text.value.trim();
    question.clear();
    if (!typed) return question.focus();
    if ([...typed].length > MAX_QUESTION_CHARS) return setText(errorLabel, limit);
    return start(async () => [
      { messages: [typed], site: site.get()?.item ?? "", language: currentLocale() },
    ]);
  }

  /** @param {() => Promise<Question[]>} listQuestions */
  async function start(listQuestions) {
    controller.abort();
    if (!(await saveAll())) return setText(errorLabel, t("test.unsaved"));
    controller.abort(); // the other button may have started a trial meanwhile
    const own = new AbortController();
    controller = own;
    const count = { total: 0, number: 0 };
    results.replaceChildren();
    setText(errorLabel, "");
    setText(progress, "");
    cancel.hidden = false;
    const run = async () => {
      try {
        await tryAll(await listQuestions(), count, own.signal);
      } catch (error) {
        if (!own.signal.aborted) throw error;
      }
    };
    const isOk = await attempt(errorLabel, run, describeModelError);
    if (own !== controller) return;
    const nothing = isOk && !own.signal.aborted ? t("first_answers.no_chats") : "";
    const summary = results.children.length > 0 ? t("first_answers.result", count) : nothing;
    setText(progress, summary);
    if (summary) announce(summary);
    if (cancel.matches(":focus")) tryRecent.focus();
    cancel.hidden = true;
  }

  /**
   * @param {Question[]} questions
   * @param {{total: number, number: number}} count of the results, and of those with an answer
   * @param {AbortSignal} signal
   */
  async function tryAll(questions, count, signal) {
    for (const one of questions) {
      if (signal.aborted) return;
      setText(
        progress,
        t("first_answers.progress", { number: count.total + 1, total: questions.length }),
      );
      const { message, note } = await ask(one, signal);
      if (signal.aborted) return;
      count.total += 1;
      if (message) count.number += 1;
      const answer = message
        ? renderFormatted(message)
        : make("p", "state-line", t("first_answers.person"));
      const asked = make("bdi", "trial-question", one.messages.join("\n"));
      results.append(make("li", "", asked, answer, note && hint(note)));
      if (count.total === 1) results.scrollIntoView({ block: "nearest" });
    }
  }
}

/**
 * @param {Question} question
 * @param {AbortSignal} signal
 * @returns {Promise<{message: string | null, note: string}>}
 */
async function ask(question, signal) {
  try {
    const { message, hasArticles, slowerThanS } = await request(
      "/api/first-answers/trial",
      question,
      TEST_TIMEOUT_MS,
      signal,
    );
    const slow = slowerThanS ? t("first_answers.slow", { number: slowerThanS }) : "";
    return { message, note: hasArticles ? slow : t("first_answers.no_articles") };
  } catch (error) {
    if (!(error instanceof Refused && PASSING_FAILURES.includes(error.data?.reason))) throw error;
    return { message: null, note: describeModelError(error) };
  }
}
