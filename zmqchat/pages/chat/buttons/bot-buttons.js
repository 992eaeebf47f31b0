/**
 * Shows the customer a bot's buttons, "That solved it" and "Talk to a person" below the conversation.
 */

import { ButtonGroup } from "./button-group.js";
import { listChoices } from "./choices.js";
import { findOffer } from "../../client/buttons.js";
import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

export class BotButtons {
  #group = new ButtonGroup("pills");
  #chat;
  #turn;

  /**
   * @param {import("../chat.js").Chat} chat
   * @param {import("../turn.js").Turn} turn
   */
  constructor(chat, turn) {
    this.#chat = chat;
    this.#turn = turn;
    byId("log", HTMLElement).append(this.#group.element);
  }

  /** Call this before each render of the conversation. */
  update() {
    const chat = this.#chat;
    const replies = chat.unsent.filter(({ state }) => state !== "refused");
    const exits = this.#turn.findExits(chat.messages);
    const own = (replies.length === 0 && findOffer(chat.messages)?.buttons) || [];
    const labels = listChoices(own, {
      solved: exits.solved && replies.length === 0,
      person: exits.person && !replies.some(({ wantsPerson }) => wantsPerson),
    });
    const person = t("buttons.person");
    const choices = labels
      .filter((label) => label !== person || this.#turn.topic !== "person")
      .map((label) => ({
        label,
        onPress: () => {
          chat.composer.focus(); // not with a touch keyboard: then the group moves the focus to her message
          chat.sendChoice(label, label === person || undefined);
        },
      }));
    this.#group.show(choices, t("buttons.label"));
  }
}
