/**
 * Alerts the customer to an answer, unless it predates the connection, or she is looking at the chat
 * in any tab.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 */

import { plainText } from "../chat/formatting/parse.js";
import { bindAlertSwitches, claimAlert, playSound, showNotice, sound } from "../chat/notices.js";
import { markAutomatic } from "../chat/quote.js";
import { startAudio } from "../ui/browser/chime.js";
import { watchClosings } from "../ui/browser/notifications.js";
import { isPageVisible } from "../ui/browser/visibility.js";
import { t } from "../ui/i18n.js";

const CLAIM_MS = 10_000; // long enough for every tab to receive and handle a message
const BACKGROUND_DELAY_MS = 200; // lets the focused tab claim it before the others

export class AnswerAlerts {
  #onOpen;
  #newestSeq = 0;
  #connectedAt = Infinity;

  /** @param {() => void} onOpen called when a notification is clicked */
  constructor(onOpen) {
    this.#onOpen = onOpen;
    bindAlertSwitches();
  }

  /** @param {number} time database time at which the connection opened */
  connected(time) {
    this.#connectedAt = time;
  }

  /** @param {Message} answer */
  async onAnswer(answer) {
    const { id, conversation, seq, agent, createTime } = answer;
    if (seq <= this.#newestSeq) return; // duplicate
    this.#newestSeq = seq;
    if (Date.parse(createTime) < this.#connectedAt) return;
    if (isLooking()) return void claimAlert(id, CLAIM_MS);
    const isOutdated = watchClosings();
    // Each page of a site has a new frame, in which the customer may never click. Audio starts only
    // now, since it costs power even if idle.
    if (parent !== window && sound.isOn) await startAudio();
    await new Promise((resolve) => setTimeout(resolve, BACKGROUND_DELAY_MS));
    if (isLooking()) return;
    const title = markAutomatic(agent ?? t("service.name"), answer);
    const content = { title, text: plainText(answer), seq };
    playSound(id, CLAIM_MS);
    showNotice(id, CLAIM_MS, {
      ...content,
      conversation,
      page: location.href,
      onOpen: this.#onOpen,
      isOutdated,
    });
  }
}

function isLooking() {
  return isPageVisible() && document.hasFocus();
}
