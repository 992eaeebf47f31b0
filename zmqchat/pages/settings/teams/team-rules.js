/**
 * The rules that route new conversations to a team.
 *
 * @typedef {import("../cards.js").Card} Card
 * @typedef {import("../../shell/forms/controls.js").Control} Control
 */

import {
  checklistControl,
  menuControl,
  notifyChange,
  NO_AUTOCORRECT,
} from "../../shell/forms/controls.js";
import {
  button,
  formCard,
  hint,
  iconButton,
  link,
  liveRegion,
  row,
  setAriaLabel,
} from "../../shell/forms/parts.js";
import { make, setText } from "../../ui/dom.js";
import { knownLanguages, languageName } from "../../ui/languages.js";
import { formatList, t } from "../../ui/i18n.js";
import { getCards } from "../cards.js";
import { settingField } from "../setting.js";
import { siteName } from "../website/sites.js";

const PAGE_SEPARATOR = /\n|[,;]\s|[,;\s](?=\/)/;
const MAX_SUMMARY_ITEMS = 6;

/** @param {Card} team */
export function makeRulesCard(team) {
  const summary = liveRegion();
  team.watch(() => setText(summary, describeRules(team)));
  // Deleted sites stay listed, so that the admin can remove them from the rule.
  const ids = [...new Set([...getCards("site").map(({ item }) => item), ...team.values["sites"]])];
  const checklist = checklistControl(ids.map((id) => [id, getSiteLabel(id)]));
  const sites = settingField(team, "sites", t("rules.sites"), checklist);
  sites.hidden = ids.length < 2 && team.values["sites"].length === 0;
  const senders = settingField(team, "senders", t("rules.senders"), linesControl(), {
    help: t("rules.senders_hint"),
  });
  senders.hidden = getCards("mailbox").length === 0 && !team.values["senders"].length;
  const commaHint = liveRegion();
  team.watch(() => setText(commaHint, describeCommas(team.values["fields"])));
  return formCard(
    t("rules.title"),
    make("div", "", summary, ...makeChannelHints(team)),
    settingField(team, "fields", t("rules.fields"), linesControl(), {
      help: t("rules.fields_hint"),
    }),
    commaHint,
    settingField(team, "words", t("rules.words"), linesControl(), {
      help: `${t("rules.words_hint")} ${t("rules.words_scope")}`,
    }),
    senders,
    hint(t("rules.others"), " ", t("rules.hint")),
    sites,
    settingField(team, "pages", t("rules.pages"), linesControl(PAGE_SEPARATOR), {
      help: t("rules.pages_hint"),
    }),
    settingField(team, "languages", t("rules.languages"), languagesControl(), {
      help: t("rules.languages_help"),
    }),
  );
}

/**
 * Name the mailboxes and messengers whose conversations go to another team, regardless of rules.
 * @param {Card} team
 */
function makeChannelHints(team) {
  const names = [...getCards("mailbox"), ...getCards("messenger")]
    .filter(({ values }) => values["team"] && values["team"] !== team.item)
    .map(({ values, item }) => values["address"] || values["name"] || item);
  if (names.length === 0) return [];
  return [hint(link(t("rules.own_team", { list: formatList(names) }), "/settings/channels"))];
}

/** @param {string[]} rules for fields, in which a comma separates nothing */
function describeCommas(rules) {
  const values = rules.map((rule) => rule.slice(rule.indexOf("=") + 1).trim());
  const lists = values.filter((value) => /[,;，；、،]/.test(value));
  return lists.map((value) => t("rules.one_value", { value })).join(" ");
}

/** @param {Card} team */
export function describeRules({ values }) {
  const { fields, words, senders } = values;
  const quote = (/** @type {string} */ word) => t("rules.word", { word });
  const visitRules = [
    describeRule("rules.site_is", values["sites"].map(getSiteLabel)),
    describeRule("rules.page_is", values["pages"]),
    describeRule("rules.language_is", values["languages"].map(languageName)),
  ];
  const alternatives = [
    describeRule("rules.field_is", fields.map(quote)),
    describeRule("rules.word_is", words.map(quote)),
    describeRule("rules.sender_is", senders),
    visitRules.filter(Boolean).join(t("rules.and")),
  ];
  const conditions = alternatives.filter(Boolean).join(t("rules.or_if"));
  return conditions ? t("rules.summary", { conditions }) : t("rules.none");
}

/**
 * @param {import("../../ui/i18n.js").Key} key
 * @param {string[]} items
 */
function describeRule(key, items) {
  const shown =
    items.length > MAX_SUMMARY_ITEMS ? [...items.slice(0, MAX_SUMMARY_ITEMS), "…"] : items;
  return items.length > 0 ? t(key, { list: shown.join(t("rules.or")) }) : "";
}

/** @param {string} id */
function getSiteLabel(id) {
  const site = getCards("site").find(({ item }) => item === id);
  return site ? siteName(site) : t("routing.deleted", { id });
}

/** @returns {Control} */
function linesControl(separator = /\n/) {
  const element = Object.assign(make("textarea"), NO_AUTOCORRECT, { rows: 3 });
  return {
    element,
    get: () => element.value.split(separator).filter((line) => line.trim()),
    set: (lines = []) => (element.value = lines.join("\n")),
  };
}

/** @returns {Control} */
function languagesControl() {
  /** @type {string[]} */
  let selected = [];
  const tags = knownLanguages().map(({ tag }) => tag.toLowerCase());
  const menu = menuControl(["", ...tags], (tag) => (tag ? languageName(tag) : t("texts.choose")));
  const add = button(t("rules.add_language"), () => applyChange([...selected, menu.get()]));
  const list = make("ul", "members");
  const element = make("div", "", list, row(setAriaLabel(menu.element, t("texts.choose")), add));
  for (const type of ["input", "change"]) {
    // Choosing a language in the menu does not change the value until the user adds it.
    menu.element.addEventListener(type, (event) => event.stopPropagation());
  }
  return { element, set, get: () => selected, describe: (all) => all.map(languageName).join(", ") };

  /** @param {string[]} value */
  function set(value) {
    selected = value;
    list.replaceChildren(...value.map(makeEntry));
  }

  /** @param {string} tag */
  function makeEntry(tag) {
    const name = languageName(tag);
    const remove = () => applyChange(selected.filter((other) => other !== tag));
    const label = t("members.remove", { name });
    return make("li", "", make("bdi", "", name), iconButton("remove", label, remove));
  }

  /** @param {string[]} value */
  function applyChange(value) {
    set([...new Set(value)].filter(Boolean));
    menu.set("");
    menu.element.focus();
    notifyChange(element);
  }
}
