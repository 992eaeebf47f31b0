/** Shows announcements at the top of the page until the user closes them. */

import { announce } from "../ui/announcer.js";
import { byId, make } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

/** @type {Set<number>} used to skip announcements that are repeated after a failover */
const shownIds = new Set();

/** @param {import("../client/protocol.js").Announcement} announcement */
export function showAnnouncement({ id, msg }) {
  if (shownIds.has(id)) return;
  shownIds.add(id);
  const close = make("button", "quiet", "×");
  close.type = "button";
  close.dataset.i18nLabel = "announcement.close"; // updates the label if the language changes
  close.setAttribute("aria-label", t("announcement.close"));
  const notice = make("div", "announcement", make("p", "", make("bdi", "", msg)), close);
  close.addEventListener("click", () => notice.remove());
  byId("announcements", HTMLElement).append(notice);
  announce(msg);
}
