/**
 * Requests to the language model, and their progress for the notice line.
 *
 * @typedef {import("../../ui/i18n.js").Key} Key
 * @typedef {[label: Key, run: () => unknown]} NoticeAction
 *
 * @typedef {object} AssistNotice
 * @property {"working" | "failed" | "ready" | "done"} state
 * @property {string} text
 * @property {NoticeAction[]} actions
 * @property {string[]} [unsupported] numbers and links that the agent must check
 */

import { api } from "../../chat/session.js";
import { Refused, rethrowUnexpected } from "../../client/rest.js";
import { OutcomeUnknown } from "../../net/changes.js";
import { describeModelError, MODEL_LIMITS } from "../../shell/model-requests.js";
import { t } from "../../ui/i18n.js";
import { render } from "../components.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";

/** @type {Task[]} the one that was started last comes first */
let tasks = [];

export const getProgress = () => tasks.find(({ notice }) => notice)?.notice;

/**
 * @param {string} conversation
 * @param {"translation" | "answer" | "draft" | "summary"} action
 * @param {any} body that of the action
 * @param {AbortSignal} signal
 * @returns {Promise<any>}
 */
export async function askModel(conversation, action, body, signal) {
  // The notice line shows the progress, so the page need not report a slow change.
  const options = {
    params: { user: conversation },
    body,
    signal,
    isBackground: true,
    ...MODEL_LIMITS,
  };
  const requests = {
    translation: () =>
      api.changes.send("/api/conversations/{user}/assist/translation", {
        ...options,
        repeat: "never",
      }),
    answer: () =>
      api.changes.send("/api/conversations/{user}/assist/answer", { ...options, repeat: "never" }),
    draft: () =>
      api.changes.send("/api/conversations/{user}/assist/draft", { ...options, repeat: "never" }),
    summary: () =>
      api.changes.send("/api/conversations/{user}/assist/summary", {
        ...options,
        repeat: "never",
      }),
  };
  return (await requests[action]()).data;
}

/** Runs one action at a time, and cancels it when the agent leaves the conversation. */
export class Task {
  /** @type {AssistNotice | null} */
  notice = null;
  #controller = new AbortController();

  constructor() {
    conversationOpened.subscribe(() => this.cancel());
    conversationClosed.subscribe(() => this.cancel());
  }

  get isRunning() {
    return this.notice?.state === "working";
  }

  /**
   * @param {Key} label
   * @param {(signal: AbortSignal) => Promise<AssistNotice | void>} work returns a notice to keep
   * @param {() => void} [onCancel] called if the agent cancels, or closes the failure
   */
  async run(label, work, onCancel) {
    this.cancel();
    tasks = [this, ...tasks.filter((task) => task !== this)];
    const { signal } = this.#controller;
    const stop = () => {
      this.cancel();
      onCancel?.();
    };
    this.notice = { state: "working", text: t(label), actions: [["message.cancel", stop]] };
    try {
      const notice = await work(signal);
      if (!signal.aborted) this.notice = notice ?? null;
    } catch (error) {
      rethrowUnexpected(error);
      if (signal.aborted) return;
      this.notice = {
        state: "failed",
        text: describeFailure(error),
        actions: [
          ["message.retry", () => this.run(label, work, onCancel)],
          ["files.close", stop],
        ],
      };
    }
    render();
  }

  cancel() {
    this.#controller.abort();
    this.#controller = new AbortController();
    this.notice = null;
    render();
  }
}

/** @param {unknown} error */
function describeFailure(error) {
  // The result is not stored, so without a response there is none.
  if (error instanceof OutcomeUnknown) return t("failed.unreachable");
  const cause = describeModelError(error);
  const isSentence = error instanceof Refused && error.code === "service_failed";
  return isSentence ? `${cause} ${t("assist.unchanged")}` : cause;
}
