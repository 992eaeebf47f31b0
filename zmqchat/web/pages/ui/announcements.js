/**
 * What is announced to everybody: it stays over the page until somebody closes it.
 */

import { byId, make } from "./dom.js";
import { say } from "../i18n.js";

/** @type {Set<number>} a page that has moved to another node may be told again */
const told = new Set();

/** @param {import("../net/protocol.js").Announcement} announcement */
export function showAnnouncement({ id, msg }) {
  if (told.has(id)) return;
  told.add(id);
  const close = make("button", "quiet", "×");
  close.type = "button";
  close.dataset.wordsLabel = "announcement.close"; // in whatever language is chosen later
  close.setAttribute("aria-label", say("announcement.close"));
  const notice = make("div", "announcement", make("p", "", msg), close);
  close.addEventListener("click", () => notice.remove());
  byId("announcements", HTMLElement).append(notice);
}
