/**
 * A site's settings for help articles. They are hidden until the site has an article.
 *
 * @typedef {import("../cards.js").Card} Card
 * @typedef {import("../../net/api.js").Reply} Reply
 */

import { request } from "../../shell/forms/api.js";
import { switchControl } from "../../shell/forms/controls.js";
import { setAriaLabel } from "../../shell/forms/parts.js";
import { titleOf } from "../../shell/replies/library.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { settingField } from "../setting.js";
import { whenLoaded } from "../../shell/forms/loading.js";

/** @param {Card} site */
export function makeArticleFields(site) {
  const element = make("div", "form-stack");
  whenLoaded(() => request("/api/replies")).then(show);
  return element;

  /** @param {Reply[]} replies */
  function show(replies) {
    const articles = replies.filter((one) => one.public && (one.sites.length === 0 || one.sites.includes(site.item)));
    if (articles.length === 0) return;
    const links = settingField(site, "question_articles", t("texts.tap_action"), linksControl(site, articles));
    site.watch(() => (links.hidden = listQuestions(site).length === 0));
    element.append(links, settingField(site, "offer_articles", t("texts.offer_articles"), switchControl()));
  }
}

/**
 * A menu of articles for each question to tap.
 * @param {Card} site
 * @param {Reply[]} articles
 * @returns {import("../../shell/forms/controls.js").Control} its value lists "SLUG QUESTION"
 */
function linksControl(site, articles) {
  const element = make("div", "question-articles");
  /** @type {Map<string, HTMLSelectElement>} */
  let menus = new Map();
  site.watch(() => {
    const questions = listQuestions(site);
    if (questions.join("\n") === [...menus.keys()].join("\n")) return;
    menus = new Map(questions.map((question) => [question, makeMenu(question)]));
    element.replaceChildren(...[...menus].map(([question, menu]) => make("label", "", make("bdi", "form-hint", question), menu)));
    set(followQuestions(site, site.unsavedValues["questions"] ?? site.values["questions"]));
  });
  return { element, set, get: () => [...menus].flatMap(([question, { value }]) => (value ? [`${value} ${question}`] : [])) };

  /** @param {string[]} entries */
  function set(entries) {
    for (const [question, menu] of menus) {
      const linked = findSlug(entries, question);
      const moved = articles.find(({ formerSlugs }) => formerSlugs?.includes(linked));
      menu.value = (articles.find(({ slug }) => slug === linked) ?? moved)?.slug ?? "";
    }
  }

  /** @param {string} question */
  function makeMenu(question) {
    const options = articles.map((article) => new Option(t("texts.tap_opens", { title: titleOf(article) }), article.slug));
    const menu = make("select", "", new Option(t("texts.tap_sends"), ""), ...options);
    menu.disabled = site.locked.includes("question_articles");
    return setAriaLabel(menu, question);
  }
}

/** @param {Card} site */
function listQuestions({ values, unsavedValues }) {
  return toLines(Object.values(unsavedValues["questions"] ?? values["questions"]).join("\n"));
}

function toLines(text = "") {
  return [...new Set(text.split("\n").map((line) => line.trim()))].filter(Boolean);
}

/**
 * @param {string[]} entries
 * @param {string} question
 */
function findSlug(entries, question) {
  return entries.find((entry) => entry.slice(entry.indexOf(" ") + 1) === question)?.split(" ")[0] ?? "";
}

/**
 * Return the entries for edited questions. A new line in place of a removed one inherits its article.
 * @param {Card} site
 * @param {Record<string, string>} questions by language
 * @returns {string[]}
 */
function followQuestions({ values, locked }, questions) {
  const stored = values["question_articles"] ?? [];
  if (locked.includes("question_articles")) return stored;
  const entries = Object.entries(questions).flatMap(([tag, text]) => {
    const [before, after] = [toLines(values["questions"][tag]), toLines(text)];
    return after.flatMap((question, index) => {
      const isReworded = before.length === after.length && !before.includes(question) && !after.includes(before[index]);
      const slug = findSlug(stored, question) || (isReworded && findSlug(stored, before[index]));
      return slug ? [`${slug} ${question}`] : [];
    });
  });
  return [...new Set(entries)];
}

/**
 * Return the changes to save along with the questions.
 * @param {Card} site
 * @param {Record<string, string>} questions
 */
export function getLinkChanges(site, questions) {
  const entries = followQuestions(site, questions);
  return String(entries) === String(site.values["question_articles"] ?? []) ? {} : { question_articles: entries };
}
