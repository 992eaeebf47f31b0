/**
 * The list of e-mails that opened no conversation. Needs styles/set-aside.css.
 *
 * @typedef {object} SetAsideMail
 * @property {number} id
 * @property {{address: string, name: string} | null} sender
 * @property {string} subject
 * @property {string} preview
 * @property {string} reason
 * @property {string | number} time
 * @property {boolean} canTake
 * @property {boolean} hasOriginal
 * @property {string | null} problem why it could not be read
 *
 * @typedef {object} Options
 * @property {(path: string, body?: object, timeoutMs?: number) => Promise<any>} request returns the
 *   response's data
 * @property {(conversation: string) => void} onOpen
 * @property {string} [mailbox] by default, all that the agent may see
 * @property {boolean} [isAdmin] only admins can download an e-mail that could not be read
 */

import { describeError } from "../net/failures.js";
import { make, setText } from "../ui/dom.js";
import { currentLocale, t } from "../ui/i18n.js";
import { button, ensureId, link, liveRegion } from "./forms/parts.js";
import { showTime } from "./relative-time.js";

const TAKE_TIMEOUT_MS = 60_000; // the mail is parsed again, and its files are stored
/** @type {Record<string, import("../ui/i18n.js").Key>} */
const REASONS = {
  bounce: "set_aside.bounce",
  delayed: "set_aside.delayed",
  complaint: "set_aside.complaint",
  list: "set_aside.list",
  own: "set_aside.own",
  blocked: "set_aside.blocked",
  no_sender: "set_aside.no_sender",
};

/** @param {Options} options */
export function makeSetAsideList(options) {
  const [intro, list] = [liveRegion("set-aside-note"), make("ul")];
  const errorLabel = liveRegion("problem", "alert");
  const more = Object.assign(button("", async () => (await load())?.focus()), { hidden: true });
  const query = new URLSearchParams(options.mailbox ? { mailbox: options.mailbox } : {});
  load();
  return make("div", "set-aside", intro, list, errorLabel, more);

  /** Append the next page, and return its first row. */
  async function load() {
    try {
      return show(await options.request(`/api/set-aside?${query}`));
    } catch (error) {
      setText(errorLabel, describeError(error));
      setText(more, t("message.retry"));
      more.hidden = false;
      return undefined;
    }
  }

  /** @param {{mails: SetAsideMail[], hasMore: boolean, days: number}} page */
  function show({ mails, hasMore, days }) {
    const rows = mails.map((mail) => makeRow(mail, options));
    list.append(...rows);
    if (hasMore) query.set("before", String(Math.min(...mails.map(({ id }) => id))));
    const time = days.toLocaleString(currentLocale(), { style: "unit", unit: "day", unitDisplay: "long" });
    setText(intro, t(list.hasChildNodes() ? "set_aside.hint" : "set_aside.empty", { time }));
    setText(errorLabel, "");
    setText(more, t("search.more"));
    more.hidden = !hasMore;
    return rows[0];
  }
}

/**
 * @param {SetAsideMail} mail
 * @param {Options} options
 */
function makeRow(mail, { request, onOpen, isAdmin }) {
  const path = `/api/set-aside/${mail.id}`;
  const subject = make("bdi", "", mail.subject || t("set_aside.no_subject"));
  const notes = [mail.sender?.address ?? "", mail.preview].map((text) => make("bdi", "set-aside-note", text));
  const reason = make("span", "set-aside-reason", t(REASONS[mail.reason] ?? "set_aside.automatic"));
  const time = make("time", "set-aside-note");
  showTime(time, new Date(mail.time).toISOString());
  const errorLabel = liveRegion("problem", "alert");
  const download = Object.assign(link(t("set_aside.download"), `${path}/original`), { download: "" });
  download.hidden = !mail.hasOriginal || (Boolean(mail.problem) && !isAdmin);
  const action = mail.canTake ? button(t("set_aside.take"), take, "quiet") : download;
  action.setAttribute("aria-describedby", ensureId(subject));
  const row = make("li", "", make("div", "", subject, ...notes, errorLabel), reason, time, action);
  row.tabIndex = -1;
  return row;

  async function take() {
    try {
      const { conversation } = await request(`${path}/take`, {}, TAKE_TIMEOUT_MS);
      row.remove();
      onOpen(conversation);
    } catch (error) {
      setText(errorLabel, describeError(error));
    }
  }
}
