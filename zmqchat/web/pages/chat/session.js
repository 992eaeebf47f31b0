/**
 * What both pages are made of: a connection, its status line, and the open conversation, wired
 * together by the key of each event.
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

/** Whether this cluster keeps accounts; where it does not, it trusts every name. */
export const accounts = metaContent("zmqchat-auth") === "accounts";

/** Who vouches for customers: "off", "optional" or "required". */
export const identityMode = metaContent("zmqchat-identity");

export const nodes = new NodeList([location.origin, ...words(metaContent("zmqchat-nodes"))]);
export const credentials = new Credentials(accounts);
export const api = new Api(nodes, credentials);
export const names = new DisplayNames();

/** @type {Onlooker[]} who is told what happens on this page, besides the page */
export const onlookers = [];

/**
 * @typedef {import("../net/protocol.js").Ending} Ending
 * @typedef {import("../net/rest.js").Refused} Refused
 *
 * @typedef {object} Onlooker
 * @property {(event: any) => void} onEvent
 * @property {(state: import("../net/connection.js").State) => void} onState
 *
 * @typedef {object} More What a page wants beyond its conversation.
 * @property {string | null} [agent] display name of the agent whose page this is
 * @property {Record<number, (event: any) => void>} [handlers] by key
 * @property {(conversation: string) => void} [onErased] a node refuses to tell of it
 * @property {(conversation: string, seq: number) => void} [onRead]
 * @property {() => import("./timeline.js").Aside[]} [asides]
 * @property {() => void} [onDisconnected]
 * @property {(ending: Ending, cause: string) => void} [onEnded] the connection ended for good
 * @property {() => void} [onSignIn]
 */

/**
 * Connect as a user, and keep the page's conversation going. Call it once a page.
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
   * @param {string} [conversation] that was asked for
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
 * Show for a moment that the connection went, or is back; not each attempt in between.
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
 * All that this page has of another database is void; what is unsent is kept over the reload.
 * @param {string} databaseEpoch
 */
function reloadIfReplaced(databaseEpoch) {
  if (knownEpoch && knownEpoch !== databaseEpoch) location.reload();
  knownEpoch = databaseEpoch;
}

/**
 * A page or network that wakes up does not wait for its timers.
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
