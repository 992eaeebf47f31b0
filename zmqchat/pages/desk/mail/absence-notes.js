/** The automatic replies to a conversation's answers. Each is a folded line, and changes no state. */

import { api } from "../../chat/session.js";
import { conversationPath } from "../../client/chat-api.js";
import { CoalescedLoad } from "../../client/coalesced-load.js";
import { KEY } from "../../client/protocol.js";
import { nullIfNotFound } from "../../client/rest.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { chat, reportErrors } from "../components.js";
import { usesMessenger } from "../conversation/channels.js";
import { makeFoldedText } from "./letter-extras.js";
import { hasMailbox } from "./mail-menu.js";

export class AbsenceNotes {
  /** @type {{id: number, sender: {address: string} | null, time: string}[]} */
  #notes = [];
  #loader;
  #isNeeded = false;

  /**
   * @param {string} conversation
   * @param {() => void} onLoaded
   */
  constructor(conversation, onLoaded) {
    this.#loader = new CoalescedLoad(async () => {
      const path = `${conversationPath(conversation)}/set-aside`;
      this.#notes = (await nullIfNotFound(api.request({ path })))?.data ?? [];
      onLoaded();
    });
  }

  /** Load them once the conversation has an answer that may have been e-mailed. */
  follow() {
    if (this.#isNeeded || !hasMailbox() || usesMessenger(chat.name)) return;
    this.#isNeeded = chat.messages.some(({ receiver }) => receiver === chat.name);
    if (this.#isNeeded) reportErrors(this.#loader.request());
  }

  /** @param {{key: number}} event */
  onEvent({ key }) {
    const mayHaveChanged = key === KEY.SET_ASIDE || key === KEY.WELCOME || key === KEY.ERASED;
    if (this.#isNeeded && mayHaveChanged) reportErrors(this.#loader.request());
  }

  close() {
    this.#loader.stop();
  }

  /** @returns {import("../../chat/timeline.js").ExtraRow[]} */
  get rows() {
    return this.#notes.map(({ id, sender, time }) => ({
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
