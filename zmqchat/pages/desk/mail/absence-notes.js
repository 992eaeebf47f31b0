/** The automatic replies to a conversation's answers. Each is a folded line, and changes no state. */

import { api } from "../../chat/session.js";
import { KEY } from "../../client/protocol.js";
import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { chat, roster } from "../components.js";
import { usesMessenger } from "../conversation/channels.js";
import { makeFoldedText } from "./card-extras.js";
import { hasMailbox } from "./mail-menu.js";

/** @param {string} user */
async function loadNotes(user) {
  const request = api.get("/api/conversations/{user}/set-aside", { params: { user } });
  return (await nullIfNotFound(request))?.data ?? [];
}

export class AbsenceNotes {
  #conversation;
  #notes;
  #skipsLoad = false;

  /**
   * @param {string} conversation
   * @param {() => void} onLoaded
   */
  constructor(conversation, onLoaded) {
    this.#conversation = conversation;
    this.#notes = new Resource((user) => this.#load(user), onLoaded);
  }

  /** A conversation without an answer starts with none, and events report the later ones. */
  follow() {
    if (this.#notes.key !== null || !hasMailbox() || usesMessenger(chat.name)) return;
    const hasAnswer = chat.messages.some(({ receiver }) => receiver === chat.name);
    const isWhole = chat.messages.length === roster.summary(this.#conversation).newest?.seq;
    this.#skipsLoad = isWhole && !hasAnswer;
    if (hasAnswer || isWhole) this.#notes.open(this.#conversation);
  }

  /** @param {string} user */
  async #load(user) {
    if (!this.#skipsLoad) return loadNotes(user);
    this.#skipsLoad = false;
    return [];
  }

  /** @param {{key: number, data?: any}} event */
  onEvent({ key, data }) {
    const isReplay = key === KEY.RESUME && "missed" in data;
    const mayRemove = isReplay || key === KEY.SET_ASIDE || key === KEY.ERASED;
    const mayAdd =
      (isReplay || key === KEY.LISTS) && (data.missed || data.replied === this.#conversation);
    if (mayAdd || (mayRemove && this.#notes.data?.length !== 0)) this.#notes.refresh();
  }

  close() {
    this.#notes.close();
  }

  /** @returns {import("../../chat/timeline.js").ExtraRow[]} */
  get rows() {
    return (this.#notes.data ?? []).map(({ id, sender, time }) => ({
      key: `absence ${id}`,
      kind: "act",
      title: t("email.absence", { address: sender?.address ?? "?" }),
      text: "",
      date: new Date(time),
      decorate: (item) => {
        if (item.querySelector(".mail-tools")) return;
        item.append(
          make(
            "div",
            "mail-tools",
            ...makeFoldedText(t("message.more"), `/api/set-aside/${id}`, "text"),
          ),
        );
      },
    }));
  }
}
