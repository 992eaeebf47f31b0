/**
 * One set-aside mail: its complete text, the reason, and the buttons that let it in.
 *
 * @typedef {import("./entries.js").Entry & {text: string, to: string[], cc: string[]}} OpenEntry
 */

import { plainText } from "../../chat/formatting/parse.js";
import { linkify } from "../../chat/links.js";
import { api } from "../../chat/session.js";
import { saveBlob } from "../../compose/download.js";
import { describeError } from "../../net/failures.js";
import { nullIfNotFound, Refused } from "../../client/rest.js";
import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { button, iconButton, liveRegion } from "../../shell/forms/parts.js";
import { formatFullTime } from "../../shell/relative-time.js";
import { byId, make, makeAddress, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showError, showToast } from "../../ui/toasts.js";
import { account, isReadOnly, listFeed, navigation } from "../components.js";
import { describeProblem } from "../mail/original.js";
import { describeReason, describeSender } from "./entries.js";

const TAKE_TIMEOUT_MS = 60_000; // the mail is parsed again, and its files are stored

export class EntryView {
  #title = Object.assign(make("h2"), { tabIndex: -1 });
  #reason = make("p");
  #actions = make("div", "set-aside-actions");
  #errorLabel = liveRegion("problem", "alert");
  #body = Object.assign(make("div", "set-aside-body"), { tabIndex: 0 });
  #head;
  #onGone;
  #entry = new Resource(loadEntry, () => this.#onLoaded());
  #shown = ""; // reloading an unchanged mail keeps the focus and the selected text

  /**
   * @param {object} handlers
   * @param {() => void} handlers.onBack
   * @param {(id: number) => void} handlers.onGone called when an entry has left the list
   */
  constructor({ onBack, onGone }) {
    this.#onGone = onGone;
    const back = iconButton("back", t("desk.back"), onBack);
    back.dataset.i18nLabel = "desk.back";
    const heading = make("div", "set-aside-subject", this.#title, this.#reason);
    this.#head = make("div", "set-aside-head", back, heading, this.#actions);
    byId("set-aside-mail", HTMLElement).append(this.#head, this.#errorLabel, this.#body);
  }

  /** @param {number} id 0 for none */
  show(id) {
    this.#entry.close();
    this.#entry.open(id || null);
    this.#shown = "";
    this.#head.hidden = id === 0;
    setText(this.#title, "…");
    for (const part of [this.#reason, this.#actions, this.#errorLabel]) part.replaceChildren();
    this.#body.replaceChildren(id ? "" : make("p", "set-aside-intro", t("set_aside.intro")));
    showLoadState(this.#body, id ? this.#entry : { state: "loaded" }, t("route.email"));
  }

  focus() {
    this.#title.focus();
  }

  reload() {
    this.#entry.refresh();
  }

  #onLoaded() {
    const { key, data } = this.#entry;
    showLoadState(this.#body, this.#entry, t("route.email"));
    if (data) this.#render(data);
    else if (data === null && key) this.#reportGone(key);
  }

  /** @param {number} id */
  #reportGone(id) {
    showError(t("set_aside.gone"));
    this.#onGone(id);
  }

  /**
   * @param {number} id
   * @param {unknown} error
   */
  #showFailure(id, error) {
    const isBlocked = error instanceof Refused && error.code === "forbidden";
    const text = isBlocked ? t("set_aside.unblock") : describeError(error);
    if (id === this.#entry.key) setText(this.#errorLabel, text);
    else showError(text);
  }

  /** @param {OpenEntry} entry */
  #render(entry) {
    const shown = JSON.stringify({ ...entry, isNew: null });
    if (shown === this.#shown) return;
    this.#shown = shown;
    this.#title.replaceChildren(make("bdi", "", entry.subject || t("email.no_subject")));
    setText(this.#reason, t("set_aside.because", { reason: describeReason(entry) }));
    const always = button(t("set_aside.always"), () => this.#take(entry.id, true), "quiet");
    const take = button(t("set_aside.take"), () => this.#take(entry.id, false));
    this.#actions.replaceChildren(...(entry.canAlways ? [always] : []), take);
    this.#actions.hidden = isReadOnly || !entry.canTake;
    this.#body.replaceChildren(makeMail(entry));
  }

  /**
   * @param {number} id
   * @param {boolean} always
   */
  async #take(id, always) {
    setText(this.#errorLabel, "");
    const request = api.changes.send("/api/set-aside/{mail}/take", {
      params: { mail: id },
      body: { always },
      repeat: "never", // a repeat would be refused although the mail was taken
      timeoutMs: TAKE_TIMEOUT_MS,
    });
    const response = await nullIfNotFound(request).catch((error) => this.#showFailure(id, error));
    if (response === null) this.#reportGone(id);
    if (!response) return;
    const taken = response.data;
    if (always && !taken.rule) showError(t("set_aside.no_rule"));
    else showToast(t(always ? "set_aside.taken_always" : "set_aside.taken"), "good");
    listFeed.catchUp([taken.conversation]);
    this.#onGone(id);
  }
}

/** @param {number} mail */
async function loadEntry(mail) {
  const response = await nullIfNotFound(api.get("/api/set-aside/{mail}", { params: { mail } }));
  return response?.data ?? null;
}

/** @param {OpenEntry} entry */
function makeMail(entry) {
  const { sender, via, to, cc, problem } = entry;
  const name = make("b", "", make("bdi", "", describeSender(entry)));
  const address = makeAddress(sender?.name ? sender.address : "");
  const time = make("time", "", formatFullTime(new Date(entry.time)));
  const facts = [
    via && t("email.from", { address: via.address }),
    to.length > 0 && t("email.also_to", { address: to.join(", ") }),
    cc.length > 0 && t("email.cc", { address: cc.join(", ") }),
    !entry.verified && t("email.unverified"),
  ];
  const head = make(
    "header",
    "",
    name,
    address,
    time,
    make("p", "", facts.filter(Boolean).join(" · ")),
  );
  const written = plainText({ msg: entry.text });
  // Links in spam are shown as text.
  const parts = entry.reason === "spam" ? [written] : linkify(written);
  const text = make("bdi", "", ...(problem ? [describeProblem(problem)] : parts));
  return make("article", "", head, text, make("footer", "", ...makeMailButtons(entry)));
}

/** @param {OpenEntry} entry */
function* makeMailButtons({ id, conversation, hasOriginal, problem }) {
  const download = () =>
    api.download(`/api/set-aside/${id}/original`).then(
      (blob) => saveBlob(blob, `mail-${id}.eml`),
      (error) => showError(describeError(error)),
    );
  if (hasOriginal && (!problem || account?.role === "admin")) {
    yield button(t("email.download"), download, "quiet");
  }
  if (conversation) {
    yield button(t("set_aside.conversation"), () => navigation.openForReply(conversation), "quiet");
  }
}
