/** Shows the customer that an agent or a bot is typing, and names the agent if their profile is public. */

import { TypingTracker } from "../../chat/typing.js";
import { byId } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";
import { makeAgentAvatar } from "../intro.js";

export class TypingLine {
  #user;
  #tracker;
  /** @type {import("../../chat/display-names.js").PublicProfile | undefined} */
  #profile;
  #text = "";
  #isBotTyping = false;

  /** @param {string} user the customer */
  constructor(user) {
    this.#user = user;
    this.#tracker = new TypingTracker(user, () => this.#render());
    watchLanguage(() => this.#render());
  }

  /**
   * @param {import("../../chat/typing.js").Activity
   *   & {user: string, profile?: import("../../chat/display-names.js").PublicProfile}} activity
   */
  onTyping(activity) {
    this.#profile = activity.profile;
    this.#tracker.onTyping(activity);
  }

  /** @param {import("../../client/protocol.js").Message} message */
  onMessage(message) {
    this.#tracker.onMessage(message);
  }

  /** @param {boolean} isTyping */
  showBot(isTyping) {
    this.#isBotTyping = isTyping;
    this.#render();
  }

  #render() {
    const isAgentTyping = this.#tracker.get(this.#user).some(({ typing }) => typing);
    const profile = isAgentTyping ? this.#profile : undefined;
    const label = profile ? t("typing.named", { name: profile.firstName }) : t("typing.desk");
    const text = isAgentTyping || this.#isBotTyping ? label : "";
    if (text === this.#text) return; // screen readers would announce it again
    this.#text = text;
    const line = byId("typing", HTMLElement);
    line.textContent = text;
    if (text && profile?.picture) line.prepend(makeAgentAvatar(profile));
  }
}
