/**
 * Shows the customer a bot's buttons, and "Talk to a person", below the conversation.
 */

import { ButtonGroup } from "./button-group.js";
import { findOffer } from "../../client/buttons.js";
import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

export class BotButtons {
  #group = new ButtonGroup("pills");
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    byId("log", HTMLElement).append(this.#group.element);
  }

  /** Call this before each render of the conversation. */
  update() {
    const chat = this.#chat;
    const isReplying = chat.unsent.some(({ state }) => state !== "refused");
    const offer = isReplying ? undefined : findOffer(chat.messages);
    const person = t("buttons.person");
    const labels = offer?.buttons?.filter((label) => label.toLowerCase() !== person.toLowerCase()) ?? [];
    const choices = labels.map((label) => ({ label, onPress: () => chat.sendChoice(label) }));
    if (offer && !offer.interim) choices.push({ label: person, onPress: () => chat.sendChoice(person, true) });
    this.#group.show(choices, t("buttons.label"));
  }
}
