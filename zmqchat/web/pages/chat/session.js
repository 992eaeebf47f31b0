/**
 * Shared by the customer page and the desk: creates the connection, the status line and the chat,
 * and dispatches events to them by key.
 */

import { showAnnouncement } from "../ui/announcements.js";
import { Api } from "../net/api.js";
import { Chat } from "./chat.js";
import { Connection } from "../net/connection.js";
import { Credentials } from "../net/credentials.js";
import { DisplayNames } from "../ui/display-names.js";
import { byId, metaContent } from "../ui/dom.js";
import { failureWords } from "../net/failures.js";
import { NodeList } from "../net/nodes.js";
import { ENDINGS, KEY } from "../net/protocol.js";
import { StatusLine } from "../net/status.js";
import { showToast } from "../ui/toasts.js";
import { fitVisibleArea } from "../ui/visible-area.js";
import { say } from "../i18n.js";

/** The desk's account name, as this cluster calls it. */
export const desk = metaContent("zmqchat-desk");

/** Whether the cluster uses accounts. In open mode it trusts every name. */
export const accounts = metaContent("zmqchat-auth") === "accounts";

/** Whether customers need a site identity: "off", "optional" or "required". */
export const identityMode = metaContent("zmqchat-identity");

export const nodes = new NodeList([location.origin, ...words(metaContent("zmqchat-nodes"))]);
export const credentials = new Credentials(accounts);
export const api = new Api(nodes, credentials);
export const names = new DisplayNames();

/** @type {Onlooker[]} additional listeners for events and connection states */
export const onlookers = [];

/**
 * @typedef {import("../net/protocol.js").Ending} Ending
 * @typedef {import("../net/rest.js").Refused} Refused
 *
 * @typedef {object} Onlooker
 * @property {(event: any) => void} onEvent
 * @property {(state: import("../net/connection.js").State) => void} onState
 *
 * @typedef {object} More
 * @property {string | null} [agent] display name of the signed-in agent
 * @property {Record<number, (event: any) => void>} [handlers] by key
 * @property {(conversation: string) => void} [onErased] a node reported it as erased
 * @property {(conversation: string, seq: number) => void} [onRead]
 * @property {() => import("./timeline.js").Aside[]} [asides]
 * @property {() => void} [onDisconnected]
 * @property {(ending: Ending, cause: string) => void} [onEnded] the connection closed permanently
 * @property {() => void} [onSignIn]
 */

/**
 * Connect as a user and start the chat. Call once per page.
 * @param {string} user
 * @param {More} more
 */
export function startSession(user, more = {}) {
  const status = new StatusLine({
    line: byId("status", HTMLElement),
    again: byId("reconnect", HTMLButtonElement),
    problem: byId("problem", HTMLElement),
    onAgain: () => connection.start(),
    onSignIn: more.onSignIn,
  });
  const connection = new Connection({
    user,
    api,
    nodes,
    onEvent: (event) => {
      own[event.key]?.(event);
      more.handlers?.[event.key]?.(event);
      for (const onlooker of onlookers) onlooker.onEvent(event);
    },
    onState: (state) => {
      status.show(state);
      announce(state.name, status.words);
      for (const onlooker of onlookers) onlooker.onState(state);
      if (state.name === "online") return;
      chat.disconnected();
      more.onDisconnected?.();
      if (state.name === "closed") more.onEnded?.(ENDINGS[state.cause] ?? "", state.cause);
    },
  });
  /**
   * @param {Refused} refused
   * @param {string} [conversation] the conversation that was requested
   */
  const onRefused = (refused, conversation) => {
    const aboutOther = refused.code === "erased" && conversation !== undefined && more.onErased;
    if (aboutOther) aboutOther(conversation);
    else if (ENDINGS[refused.code]) connection.stop(refused.code, refused.message);
    else status.complain(failureWords(refused));
  };
  const chat = new Chat({
    user,
    agent: more.agent ?? null,
    side: more.agent ? desk : user,
    desk,
    names,
    api,
    send: connection.send.bind(connection),
    onRefused,
    onProblem: status.complain.bind(status),
    onRead: more.onRead,
    asides: more.asides,
  });
  /** @type {Record<number, (event: any) => void>} */
  const own = {
    [KEY.WELCOME]: ({ data }) => {
      reloadIfReplaced(data.databaseEpoch);
      if (data.renewal) credentials.bear(data.renewal);
      chat.connected();
    },
    [KEY.ANNOUNCEMENT]: ({ data }) => showAnnouncement(data),
    [KEY.MESSAGE]: ({ data }) => chat.onMessage(data),
    [KEY.ACK]: ({ data }) => chat.onAck(data),
    [KEY.ERROR]: ({ data }) => chat.onError(data),
    [KEY.READ]: ({ data }) => chat.onRead(data),
    [KEY.RESUME]: ({ data }) => chat.onResumed(data),
  };
  wakeWithPage(connection);
  fitVisibleArea();
  connection.start();
  return { chat, connection, onRefused };
}

let wasOnline = false;
let wasLost = false;

/**
 * Show a toast when the connection is lost or restored, but not for each retry.
 * @param {import("../net/connection.js").State["name"]} name
 * @param {string} words
 */
function announce(name, words) {
  const isOnline = name === "online";
  if (isOnline && wasLost) showToast(words, "good");
  else if (name === "closed") showToast(words, "bad");
  else if (wasOnline && !isOnline) showToast(say("status.lost"), "bad");
  wasLost = !isOnline && (wasLost || wasOnline);
  wasOnline = isOnline;
}

let knownEpoch = "";

/**
 * Reload if the database was replaced, which invalidates all loaded data. Unsent messages survive.
 * @param {string} databaseEpoch
 */
function reloadIfReplaced(databaseEpoch) {
  if (knownEpoch && knownEpoch !== databaseEpoch) location.reload();
  knownEpoch = databaseEpoch;
}

/**
 * Check the connection immediately when the page or the network wakes up.
 * @param {Connection} connection
 */
function wakeWithPage(connection) {
  const nudge = () => {
    if (document.visibilityState === "visible") connection.nudge();
  };
  addEventListener("online", nudge);
  addEventListener("pageshow", nudge);
  document.addEventListener("visibilitychange", nudge);
}

/** @param {string} text */
function words(text) {
  return text.split(/\s+/).filter(Boolean);
}
