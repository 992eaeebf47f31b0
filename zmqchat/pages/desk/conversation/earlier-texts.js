/** The panel that lists the earlier texts of an edited or withdrawn message. */

import { closestBubble } from "../../chat/actions/message-toolbar.js";
import { api } from "../../chat/session.js";
import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { byId, make } from "../../ui/dom.js";
import { Popover } from "../../ui/popover.js";
import { dateFormatter, t } from "../../ui/i18n.js";
import { chat } from "../components.js";

const formatTime = dateFormatter({ timeStyle: "medium" });

export function activateEarlierTexts() {
  byId("log", HTMLElement).addEventListener("click", (event) => {
    const button = /** @type {HTMLElement} */ (event.target);
    if (!button.matches("[data-action=edited], [data-action=original]")) return;
    showEarlierTexts(button);
  });
}

/** @param {HTMLElement} anchor a button in an edited or withdrawn message */
function showEarlierTexts(anchor) {
  const params = { user: chat.name ?? "", seq: Number(closestBubble(anchor)?.dataset.seq) };
  const list = make("ol", "earlier-texts");
  list.tabIndex = 0; // allows keyboard scrolling
  const title = t("edit.history");
  const texts = new Resource(() => api.get("/api/conversations/{user}/messages/{seq}/versions", { params }), draw);
  texts.open("");
  draw();
  new Popover({ id: "earlier-texts", title, anchor, content: [list], focus: list, onClose: () => texts.close() });

  function draw() {
    showLoadState(list, texts, title);
    list.replaceChildren(...(texts.data?.data ?? []).map(makeItem));
    // A customer's withdrawal deletes them.
    if (texts.data?.data.length === 0) list.append(make("li", "", t("message.withdrawn")));
  }
}

/** @param {{msg: string, fileName?: string | null, replaceTime: string}} earlier */
function makeItem({ msg, fileName, replaceTime }) {
  const text = fileName && fileName !== msg ? `${fileName}\n${msg}` : msg;
  const until = t("edit.until", { time: formatTime(new Date(replaceTime)) });
  return make("li", "", make("span", "", until), make("bdi", "", text));
}
