/**
 * The topics of the open conversation: dividers in the thread, and a list in the customer panel.
 *
 * @typedef {object} Topic
 * @property {number} firstSeq the sequence number of its first message
 * @property {string} startedAt
 * @property {string | null} agent the agent who closed the case; "" if it closed automatically
 * @property {number[]} labels
 * @property {"good" | "bad" | null} rating
 */

import { conversationPath } from "../../net/api.js";
import { CoalescedLoad } from "../../net/coalesced-load.js";
import { nullIfNotFound } from "../../net/rest.js";
import { api } from "../../chat/session.js";
import { byId, make } from "../../ui/dom.js";
import { labelChip } from "../../ui/label-chip.js";
import { dateFormatter, formatList, t } from "../../ui/i18n.js";
import { chat, entries, navigation, render, reportErrors } from "../components.js";
import { labels } from "../state/label-directory.js";

const MAX_EARLIER_TOPICS = 10;
const RATINGS = Object.freeze(/** @type {const} */ ({ good: "topics.good", bad: "topics.bad" }));
const formatDate = dateFormatter({ dateStyle: "short", timeStyle: "short" });
const loader = new CoalescedLoad(load);

/** @type {{name: string | null, topics: Topic[]}} */
let loaded = { name: null, topics: [] };
let requestedState = "";

export function renderTopics() {
  const { status, entries: count, labels: ids } = entries.case ?? {};
  const state = JSON.stringify([chat.name, entries.wasClosed, status, count, ids]);
  if (entries.wasClosed && state !== requestedState) reportErrors(loader.request());
  requestedState = state;
  const topics = loaded.name === chat.name ? loaded.topics : [];
  showDividers(topics.slice(1));
  showEarlierTopics(topics.slice(-MAX_EARLIER_TOPICS - 1, -1).reverse());
}

/** @returns {number[]} the labels of the open conversation's earlier topics, latest first */
export function earlierLabels() {
  const earlier = loaded.name === chat.name ? loaded.topics.slice(0, -1) : [];
  return earlier.reverse().flatMap((topic) => topic.labels);
}

async function load() {
  const { name } = chat;
  if (name === null) return;
  const result = await nullIfNotFound(api.request({ path: `${conversationPath(name)}/topics` }));
  loaded = { name, topics: result?.data ?? [] };
  render();
}

/** @param {Topic[]} topics */
function showDividers(topics) {
  const rows = topics.map((topic) => {
    const names = formatList(labels.find(topic.labels).map(({ name }) => name));
    return {
      key: `topic ${topic.firstSeq}`,
      kind: /** @type {const} */ ("topic"),
      title: names ? t("topics.new_labelled", { names }) : t("topics.new"),
      text: "",
      date: new Date(topic.startedAt),
      afterSeq: entries.isImported(topic.firstSeq - 1) ? topic.firstSeq - 1 : undefined,
    };
  });
  if (JSON.stringify(rows) === JSON.stringify(entries.topicRows)) return;
  entries.topicRows = rows;
  chat.extraRowsChanged();
}

/** @param {Topic[]} topics */
function showEarlierTopics(topics) {
  const container = byId("customer-topics", HTMLElement);
  const list = make("ul", "earlier-topics", ...topics.map(makeItem));
  const section = make("section", "", make("h3", "", t("topics.earlier")), list);
  container.hidden = topics.length === 0;
  if (!section.isEqualNode(container.firstChild)) container.replaceChildren(section);
}

/** @param {Topic} topic */
function makeItem({ firstSeq, startedAt, agent, rating, labels: ids }) {
  const chips = labels.find(ids).map(labelChip);
  const outcome = [agent || t("topics.automatic"), ...(rating ? [t(RATINGS[rating])] : [])];
  const button = make(
    "button",
    "quiet",
    make("span", "topic-labels", ...(chips.length ? chips : [labelChip({ name: t("labels.none") })])),
    make("small", "", formatDate(new Date(startedAt))),
    make("small", "topic-outcome", outcome.join(" · ")),
  );
  button.value = String(firstSeq);
  button.addEventListener("click", () => navigation.jump(chat.name ?? "", Number(button.value)));
  return make("li", "", button);
}
