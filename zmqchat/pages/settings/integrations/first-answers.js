/**
 * First answers in the language model's card: the choice, the exam, and why people answer instead.
 *
 * @typedef {{question: string, expected: string | null, chosen: string | null}} Mistake
 *
 * @typedef {object} Status
 * @property {{state: keyof typeof EXAM_STATES, failed: Mistake[], cause: string}} exam
 * @property {boolean} hasPassed
 * @property {string[]} sitesWithArticles
 * @property {"daily_limit" | "hourly_limit" | "errors" | "restore_hold" | null} obstacle
 * @property {number | null} until
 * @property {number} answersToday
 */

import { attempt, poll, request } from "../../shell/forms/api.js";
import { menuControl } from "../../shell/forms/controls.js";
import { formatUpcoming } from "../../shell/forms/formats.js";
import { button, hint, link, liveRegion, row } from "../../shell/forms/parts.js";
import { describeModelFailure } from "../../shell/model-requests.js";
import { announceChanges } from "../../ui/announcer.js";
import { make, setText } from "../../ui/dom.js";
import { currentLocale, t } from "../../ui/i18n.js";
import { showsNodes } from "../../ui/unchanged.js";
import { getCards } from "../cards.js";
import { watchHealth } from "../health.js";
import { settingField } from "../setting.js";
import { siteName } from "../website/sites.js";
import { makeTrial } from "./first-answers-trial.js";

/** @type {Readonly<Record<string, import("../../ui/i18n.js").Key>>} */
const MODES = {
  off: "form.off",
  when_away: "first_answers.when_away",
  always: "first_answers.always",
};
const EXAM_STATES = /** @type {const} */ ({
  none: ["", "first_answers.exam_none"],
  running: ["", "first_answers.exam_running"],
  postponed: ["bad", "first_answers.exam_postponed"],
  passed: ["good", "first_answers.exam_passed"],
  failed: ["bad", "first_answers.exam_failed"],
});
const OBSTACLES = /** @type {const} */ ({
  daily_limit: "first_answers.daily_limit",
  hourly_limit: "first_answers.hourly_limit",
  errors: "first_answers.errors",
});

/** @param {import("../cards.js").Card} card */
export function makeFirstAnswers(card) {
  const [disclosure, lines] = [make("span"), make("ul", "delivery")];
  const [mistakes, errorLabel] = [make("ul", "trial-results"), liveRegion("problem", "alert")];
  const mistakesPart = make(
    "details",
    "",
    make("summary", "", t("first_answers.mistakes")),
    mistakes,
  );
  const repeat = row(button(t("first_answers.exam_repeat"), () => attempt(errorLabel, repeatExam)));
  const modes = menuControl(Object.keys(MODES), (mode) => t(MODES[mode]));
  const trial = makeTrial(card);
  let isFailing = false; // the card says "Not working"
  const element = make("section", "form-stack", make("h3", "", t("first_answers.title")));
  element.classList.add("first-answers");
  element.append(
    hint(t("first_answers.intro")),
    settingField(card, "first_answers", t("first_answers.when"), modes, { help: disclosure }),
    lines,
    mistakesPart,
    repeat,
    errorLabel,
    trial.element,
  );
  mistakesPart.hidden = repeat.hidden = true;
  announceChanges(lines);
  const reload = poll("/api/first-answers/status", show);
  watchHealth((services) => {
    const wasFailing = isFailing;
    isFailing = services.some(({ kind, state }) => kind === "assist" && state === "failing");
    if (isFailing !== wasFailing) reload();
  });
  card.watch(() => {
    element.hidden = !(card.values.url && card.values.model);
    setText(
      disclosure,
      t("first_answers.disclosure", { host: card.values.url?.split("/")[2] ?? "" }),
    );
    if (Object.keys(card.unsavedValues).length === 0) reload();
  });
  return element;

  /** @param {Status} status */
  function show(status) {
    const isOn = card.values.first_answers !== "off";
    showChildren(lines, [...describe(status, isOn, isFailing)]);
    trial.setSites(status.sitesWithArticles);
    showChildren(mistakes, status.exam.failed.map(makeMistake));
    mistakesPart.hidden = status.exam.failed.length === 0;
    repeat.hidden = !isOn || status.exam.state === "none";
  }

  async function repeatExam() {
    await request("/api/first-answers/exam", {});
    await reload();
  }
}

/**
 * @param {Status} status
 * @param {boolean} isOn
 * @param {boolean} isFailing
 */
function* describe(status, isOn, isFailing) {
  const { exam, hasPassed, sitesWithArticles, obstacle, until, answersToday } = status;
  const { state, cause } = exam;
  const [tone, key] = EXAM_STATES[state];
  const texts = [t(key)];
  if (cause && cause !== "restore_hold") texts.push(describeModelFailure(cause));
  if ((state === "running" || state === "postponed") && !hasPassed)
    texts.push(t("first_answers.until_passed"));
  yield makeLine(tone, texts.join(" "));
  if (obstacle === "restore_hold") yield makeLine("bad", t("invalid.restore_hold"));
  if (sitesWithArticles.length === 0) {
    yield makeLine(
      "bad",
      `${t("first_answers.no_articles")} `,
      link(t("pages.replies"), "/settings/replies"),
    );
    return;
  }
  for (const site of getCards("site").filter(({ item }) => !sitesWithArticles.includes(item)))
    yield makeLine("", make("bdi", "", siteName(site)), `: ${t("first_answers.no_articles")}`);
  if (!(isOn && hasPassed) || obstacle === "restore_hold") return;
  if (obstacle) yield makeLine("bad", t(OBSTACLES[obstacle], { time: formatUpcoming(until ?? 0) }));
  else if (!isFailing) {
    const line = makeLine(
      "good",
      t("first_answers.active", { number: answersToday.toLocaleString(currentLocale()) }),
    );
    line.dataset.spoken = ""; // its number changes with every question
    yield line;
  }
}

/**
 * @param {string} tone
 * @param {...(Node | string)} children
 */
function makeLine(tone, ...children) {
  const line = make("li", "state-line", ...children);
  if (tone) line.dataset.tone = tone;
  return line;
}

/** @param {Mistake} mistake */
function makeMistake({ question, expected, chosen }) {
  const person = t("first_answers.person");
  return make(
    "li",
    "",
    make("bdi", "trial-question", question),
    hint(t("first_answers.expected", { answer: expected ?? person })),
    hint(t("first_answers.chosen", { answer: chosen ?? person })),
  );
}

/**
 * @param {HTMLElement} parent
 * @param {Node[]} children
 */
function showChildren(parent, children) {
  if (!showsNodes([...parent.childNodes], children)) parent.replaceChildren(...children);
}
