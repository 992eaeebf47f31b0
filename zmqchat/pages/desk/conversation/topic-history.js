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

import { nullIfNotFound } from "../../client/rest.js";
import { api } from "../../chat/session.js";
import { Resource } from "../../net/resource.js";
import { make } from "../../ui/dom.js";
import { labelChip } from "../../ui/label-chip.js";
import { dateFormatter, formatList, t } from "../../ui/i18n.js";
import { chat, entries, render } from "../components.js";
import { labels } from "../state/label-directory.js";
import { joinParts } from "./channels.js";

const MAX_EARLIER_TOPICS = 10;
const RATINGS = Object.freeze(/** @type {const} */ ({ good: "topics.good", bad: "topics.bad" }));
const formatDate = dateFormatter({ dateStyle: "short", timeStyle: "short" });

export const topicList = new Resource(loadTopics, () => render());
let requestedState = "";

export function renderTopics() {
  const { status, entries: count, labels: ids } = entries.case ?? {};
  const isNeeded = entries.mayHaveSeveralTopics(chat.messages);
  const state = JSON.stringify([chat.name, isNeeded, status, count, ids]);
  if (topicList.key !== chat.name) topicList.close();
  if (isNeeded && state !== requestedState) topicList.open(chat.name);
  requestedState = state;
  showDividers(listTopics().slice(1));
}

function listTopics() {
  return topicList.key === chat.name ? (topicList.data ?? []) : [];
}

/** @returns {number[]} the labels of the open conversation's earlier topics, latest first */
export function earlierLabels() {
  const earlier = listTopics().slice(0, -1);
  return earlier.reverse().flatMap((topic) => topic.labels);
}

/** @param {string} user */
async function loadTopics(user) {
  const response = await nullIfNotFound(api.get("/api/conversations/{user}/topics", { params: { user } }));
  return /** @type {Topic[]} */ (response?.data ?? []);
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

export function listEarlierTopics() {
  const earlier = listTopics().slice(-MAX_EARLIER_TOPICS - 1, -1);
  return earlier.map(({ firstSeq, startedAt, agent, rating, labels: ids }) => {
    const chips = labels.find(ids).map(labelChip);
    return {
      firstSeq,
      time: startedAt,
      title: make("span", "topic-labels", ...(chips.length ? chips : [labelChip({ name: t("labels.none") })])),
      outcome: joinParts(agent || t("topics.automatic"), rating && t(RATINGS[rating]), formatDate(new Date(startedAt))),
    };
  });
}
