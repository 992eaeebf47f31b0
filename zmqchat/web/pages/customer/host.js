/**
 * The channel to the host: the site's page that embeds this frame and provides its storage.
 *
 * Both sides use `postMessage` with an exact target origin. Messages are exchanged only with the
 * parent window, and only if the server allows its origin. The host sends "hello" and starts the
 * chat once this page has replied.
 *
 * @typedef {object} Start
 * @property {string} lang "en" or "zh"
 * @property {{browser: Record<string, string>, tab: Record<string, string>}} kept
 * @property {Who | null} who
 * @property {boolean} isOpen whether the frame is shown
 * @property {boolean} [hasFocus] whether the chat has keyboard focus
 * @property {import("./appearance.js").Look} [look]
 *
 * @typedef {object} Who The visitor as identified by the host.
 * @property {string} id "" for a visitor without an account on the site
 * @property {string} name "" if not provided
 * @property {string} token signed by the site; "" if unverified
 * @property {string} [email]
 * @property {Record<string, unknown>} [fields] details for agents, such as an order number
 */

import { metaContent } from "../ui/dom.js";
import { around } from "./visit.js";

const PROTOCOL = 1;
const BY_WIDGET = "#widget"; // the widget adds this to the frame's URL

/** Whether the widget embedded this page, so that a handshake will follow. */
export function isHosted() {
  return parent !== window && location.hash === BY_WIDGET;
}

export class Host {
  #origin;
  /** @type {Record<string, (said: any) => void>} */
  #handlers = { moved: () => around.changed() }; // the host has navigated

  /** @returns {Promise<Host>} resolves when an allowed host sends "hello" */
  static meet() {
    const allowed = [location.origin, ...metaContent("zmqchat-hosts").split(" ")];
    return new Promise((resolve) => {
      /** @param {MessageEvent} event */
      const greeted = ({ source, origin, data }) => {
        const isHost = source === parent && allowed.includes(origin);
        if (!isHost || data?.zmqchat !== PROTOCOL || data.type !== "hello") return;
        removeEventListener("message", greeted);
        resolve(new Host(origin));
      };
      addEventListener("message", greeted);
    });
  }

  /** @param {string} origin */
  constructor(origin) {
    this.#origin = origin;
    addEventListener("message", ({ source, origin: from, data }) => {
      if (source !== parent || from !== origin || data?.zmqchat !== PROTOCOL) return;
      if (Object.prototype.hasOwnProperty.call(this.#handlers, data.type)) this.#handlers[data.type](data);
    });
  }

  /**
   * Notify the host that this page is loaded, and blank until it sends "filled".
   * @returns {Promise<Start>} the host's reply, which precedes all its other messages
   */
  begin() {
    return new Promise((resolve) => {
      this.on("start", resolve);
      this.say("here", { isBlank: true });
    });
  }

  /**
   * @param {string} type message type
   * @param {(said: any) => void} handler
   */
  on(type, handler) {
    this.#handlers[type] = handler;
  }

  /**
   * @param {string} type
   * @param {object} [fields]
   */
  say(type, fields = {}) {
    parent.postMessage({ zmqchat: PROTOCOL, type, ...fields }, this.#origin);
  }
}
