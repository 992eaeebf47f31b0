/** The desk's label controls: the menu item, and the topic history. */

import { KEY } from "../../client/protocol.js";
import { observers } from "../../chat/session.js";
import { byId } from "../../ui/dom.js";
import { chat, currentCase, isReadOnly, renderers } from "../components.js";
import { labels } from "../state/label-directory.js";
import { pickLabel } from "./label-picker.js";
import { renderTopics } from "./topic-history.js";

const button = byId("case-label", HTMLButtonElement);

/** @type {string | null} */
let shownName = null;

export function activateLabels() {
  observers.push({ onEvent: ({ key }) => key === KEY.WELCOME && labels.start() });
  // Loads a label that a colleague has just created.
  observers.push({ onEvent: ({ key, data }) => key === KEY.CASE && labels.find(data.case.labels) });
  renderers.push(renderButton, renderTopics);
  button.addEventListener("click", () => openPicker(false));
}

/** @returns {Promise<boolean>} whether to continue closing the open conversation */
export async function askForLabel() {
  return !labels.asksOnClose || currentLabels().length > 0 || openPicker(true);
}

function currentLabels() {
  return labels.find(currentCase()?.labels);
}

/** @param {boolean} isClosing */
function openPicker(isClosing) {
  const [conversation, applied] = [chat.name ?? "", currentCase()?.labels ?? []];
  return pickLabel({ anchor: byId("case-more", HTMLElement), conversation, applied, isClosing });
}

function renderButton() {
  if (chat.name !== shownName) labels.reloadIfStale();
  shownName = chat.name;
  button.hidden = currentCase() === null || isReadOnly;
}
