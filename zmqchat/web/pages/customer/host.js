/**
 * The page of a site that shows this one in a frame, and keeps for it what a frame may not keep.
 *
 * Both talk by `postMessage`, each to the exact origin of the other. What counts comes from the
 * window around this one, and from an origin that the server named; nobody else is believed, nor
 * told anything. The host greets first, and starts the chat when this page is there.
 *
 * @typedef {object} Start
 * @property {string} lang "en" or "zh"
 * @property {{browser: Record<string, string>, tab: Record<string, string>}} kept
 * @property {Who | null} who
 * @property {boolean} isOpen whether the frame is shown
 * @property {boolean} [hasFocus] whether the keyboard is in the chat
 * @property {import("./appearance.js").Look} [look]
 *
 * @typedef {object} Who Whom the host knows its visitor as.
 * @property {string} id "" for somebody without an account there
 * @property {string} name "" if it does not tell
 * @property {string} token what a node believes, "" if nothing proves it
 * @property {string} [email]
 * @property {Record<string, unknown>} [fields] what agents should know, as an order's number
 */

import { metaContent } from "../ui/dom.js";
import { around } from "./visit.js";

const PROTOCOL = 1;
const BY_WIDGET = "#widget"; // of an address that the widget's script has put into a frame

/** Whether the page around this one is about to speak. */
export function isHosted() {
  return parent !== window && location.hash === BY_WIDGET;
}

export class Host {
  #origin;
  /** @type {Record<string, (said: any) => void>} */
  #handlers = { moved: () => around.changed() }; // the host shows another page of the site

  /** @returns {Promise<Host>} whoever may be one, and has spoken */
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
   * Tell the host that this page is there, and blank until it says "filled".
   * @returns {Promise<Start>} what it says then; all else comes after that
   */
  begin() {
    return new Promise((resolve) => {
      this.on("start", resolve);
      this.say("here", { isBlank: true });
    });
  }

  /**
   * @param {string} type of what the host says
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
