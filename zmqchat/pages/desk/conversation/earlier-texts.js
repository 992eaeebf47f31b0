/** The panel that lists the earlier texts of an edited or withdrawn message. */

import { messagePath } from "../../chat/actions/message-actions.js";
import { closestBubble } from "../../chat/actions/message-toolbar.js";
import { api } from "../../chat/session.js";
import { describeError } from "../../net/failures.js";
import { byId, make } from "../../ui/dom.js";
import { Popover } from "../../ui/popover.js";
import { showError } from "../../ui/toasts.js";
import { dateFormatter, t } from "../../ui/i18n.js";
import { chat } from "../components.js";

const formatTime = dateFormatter({ timeStyle: "medium" });

export function activateEarlierTexts() {
  byId("log", HTMLElement).addEventListener("click", (event) => {
    const button = /** @type {HTMLElement} */ (event.target);
    if (!button.matches("[data-action=edited], [data-action=original]")) return;
    showEarlierTexts(button).catch((error) => showError(describeError(error)));
  });
}

/** @param {HTMLElement} anchor a button in an edited or withdrawn message */
async function showEarlierTexts(anchor) {
  const message = { conversation: chat.name ?? "", seq: Number(closestBubble(anchor)?.dataset.seq) };
  /** @type {import("../../client/protocol.js").EarlierText[]} */
  const texts = (await api.request({ path: `${messagePath(message)}/versions` })).data;
  if (!anchor.isConnected) return;
  const items = texts.map(({ msg, fileName, replaceTime }) => {
    const text = fileName && fileName !== msg ? `${fileName}\n${msg}` : msg;
    const until = t("edit.until", { time: formatTime(new Date(replaceTime)) });
    return make("li", "", make("span", "", until), make("bdi", "", text));
  });
  const list = make("ol", "earlier-texts", ...items);
  list.tabIndex = 0; // allows keyboard scrolling
  new Popover({ id: "earlier-texts", title: t("edit.history"), anchor, content: [list], focus: list });
}
