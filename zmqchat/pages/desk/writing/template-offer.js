/**
 * The approved template, which is offered above the message field after a reply window has closed.
 *
 * @typedef {import("../conversation/channels.js").Channel} Channel
 */

import { api } from "../../chat/session.js";
import { describeError } from "../../net/failures.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { byId, setText } from "../../ui/dom.js";
import { showError } from "../../ui/toasts.js";
import { chat, delivery } from "../components.js";
import { getTemplate } from "../conversation/allowance.js";

const button = byId("template-send", HTMLButtonElement);

/** @param {Channel | null} channel */
export function offerTemplate(channel) {
  const text = channel?.templateTime ? "" : getTemplate(channel);
  byId("template-offer", HTMLElement).hidden = text === "";
  setText(byId("template-text", HTMLElement), text);
  button.onclick = () => send(chat.name ?? "");
}

/** @param {string} conversation */
async function send(conversation) {
  chat.composer.focus();
  button.disabled = true;
  try {
    await api.changes.send("/api/conversations/{user}/template", {
      params: { user: conversation },
      repeat: "never",
    });
    await delivery.reload(conversation);
  } catch (error) {
    rethrowUnexpected(error);
    showError(describeError(error));
  } finally {
    button.disabled = false;
  }
}
