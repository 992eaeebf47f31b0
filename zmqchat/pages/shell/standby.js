/**
 * The connection of the staff pages other than the desk. It keeps the agent available, and reports
 * waiting customers, notifications, and the loss of access.
 *
 * It is a standby session, which only listens. It therefore marks nothing as read, suppresses no
 * alert, and does not replace the desk if agents are limited to one session.
 *
 * @typedef {import("../client/protocol.js").Account} Account
 *
 * @typedef {object} Failover for a page that still works when its own node fails
 * @property {import("../client/credentials.js").Credentials} credentials receive the bearer token
 * @property {string[]} urls of the nodes
 */

import { announce, forgetSpeech } from "../ui/announcer.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { currentAccount, requestOwnNode } from "../net/account.js";
import { addressPath, ChatApi } from "../client/chat-api.js";
import { Connection } from "../client/connection.js";
import { checkOnWake } from "../client/wake.js";
import { hideShortGaps } from "../net/quiet-gaps.js";
import { NodeList, randomVia } from "../client/nodes.js";
import { CLOSE_KINDS, KEY } from "../client/protocol.js";
import { Refused, rethrowUnexpected } from "../client/rest.js";
import { startLinkedBell } from "./bell.js";
import { setServerTime } from "../client/clock.js";
import { byId, setText } from "../ui/dom.js";
import { closeNotificationOf, closeNotifications } from "../ui/browser/notifications.js";
import { leavePage, onDisabled } from "./agent.js";
import { AwayStatus } from "./away.js";
import { pause } from "./pause.js";
import { watchTime } from "./relative-time.js";
import { WaitingBadge } from "./waiting-badge.js";
import { ownNode } from "../net/own-node.js";
import { refreshAll } from "../net/resource.js";

// Changing one's own password closes the connection before the new cookie arrives.
const NEW_COOKIE_MS = 3000;

/** @type {(() => void)[]} called when customers may have been erased, or hidden from this agent */
export const removalWatchers = [];

export class Standby {
  connection;
  #account;
  #agent;
  #credentials;
  #isLost = false;
  #isShownLost = false;
  #needsSignIn = false;
  #showState = hideShortGaps(({ name }) => {
    const isLost = name !== "online";
    if (isLost !== this.#isShownLost) announce(t(isLost ? "header.disconnected" : "status.online"));
    this.#isShownLost = isLost;
    this.#render();
  });

  /**
   * @param {Account} account
   * @param {Failover} [failover]
   */
  constructor(account, failover) {
    const nodes = new NodeList([location.origin, ...(failover?.urls ?? [])]);
    const api = failover ? new ChatApi(nodes, failover.credentials) : { getSocketAddress };
    this.#account = account;
    this.#credentials = failover?.credentials;
    this.#agent = account.auditor ? null : startAgentControls(account);
    this.connection = new Connection({
      user: account.user,
      api: { getSocketAddress: (...args) => api.getSocketAddress(...args).then(asStandby) },
      nodes,
      isWatched: failover && (() => true), // reconnect soon after a node is back
      onEvent: (event) => this.#onEvent(event),
      onState: (state) => this.#onState(state),
    });
    watchLanguage(() => this.#render());
    watchTime(() => this.#checkAccount()); // not every change of a role causes an event
    checkOnWake(this.connection);
    this.connection.start();
  }

  /** @param {{key: number, data: any}} event */
  #onEvent({ key, data }) {
    const { away, badge, bell } = this.#agent ?? {};
    const isRemoval = key === KEY.ERASED || key === KEY.HIDDEN;
    if (key === KEY.WELCOME) {
      setServerTime(data.time);
      if (data.renewal) this.#credentials?.setBearerToken(data.renewal);
      away?.connected();
      badge?.connected((event) => this.connection.send(event));
    } else if (key === KEY.PING && data.now) {
      setServerTime(data.now);
    } else if (key === KEY.LISTS && data.counts) {
      badge?.onCounts(data.counts);
    } else if (key === KEY.TEAM) {
      away?.onTeamEvent(data.here);
      badge?.onTeamEvent([...data.here, ...data.gone]);
    } else if (key === KEY.PAUSE) {
      pause.set(data.pausedUntil);
    } else if (key === KEY.EDIT) {
      bell?.onEdit(data);
      closeNotificationOf(data);
    } else if (isRemoval) {
      closeNotifications(data.conversation);
    }
    if (key === KEY.ERASED) forgetSpeech(data.conversation);
    if (key === KEY.HIDDEN && data.conversation === null) this.#checkAccount();
    if (key === KEY.CASE) badge?.botCases.onCase(data);
    if (isRemoval || key === KEY.CASE) badge?.onChange();
    if (isRemoval || key === KEY.WELCOME || key === KEY.NOTIFICATION) bell?.reload();
    if (isRemoval) for (const watcher of removalWatchers) watcher();
  }

  /** @param {import("../client/connection.js").State} state */
  #onState(state) {
    if (state.name === "connecting") return;
    if (this.#isLost && state.name === "online") refreshAll();
    this.#isLost = state.name !== "online";
    this.#showState(state);
    if (this.#isLost) this.#agent?.away.disconnected();
    if (state.name !== "closed" || state.cause === "signed_out") return;
    const kind = CLOSE_KINDS[state.cause];
    if (kind === "banned") onDisabled(this.#account.user);
    if (kind !== "signed-out" && kind !== "unknown") return;
    setTimeout(() => {
      this.#needsSignIn = true;
      this.#checkAccount();
    }, NEW_COOKIE_MS);
  }

  /** Leave or reload the page if it may show something that the agent can no longer access. */
  async #checkAccount() {
    try {
      if (hasLostAccess(this.#account, await currentAccount())) return location.reload();
      if (this.#needsSignIn) this.connection.start();
      this.#needsSignIn = false;
    } catch (error) {
      rethrowUnexpected(error);
      if (error instanceof Refused && this.#needsSignIn) await leavePage();
    }
  }

  #render() {
    if (this.#agent === null) return;
    byId("away", HTMLElement).hidden = this.#isShownLost;
    setText(byId("disconnected", HTMLElement), this.#isShownLost ? t("header.disconnected") : "");
  }
}

/** @param {Account} account */
function startAgentControls({ user }) {
  const away = new AwayStatus(ownNode, user);
  const badge = new WaitingBadge(user, (isAway) => away.adoptInitial(isAway));
  return { away, badge, bell: startLinkedBell(ownNode) };
}

/** @type {ChatApi["getSocketAddress"]} */
async function getSocketAddress(user, isPinned = false) {
  const query = { via: isPinned ? randomVia() : undefined };
  return (await requestOwnNode({ path: addressPath(user), query })).data;
}

/** @param {string} url of a socket */
function asStandby(url) {
  const address = new URL(url);
  address.searchParams.set("batch", "1");
  address.searchParams.set("standby", "1");
  return address.href;
}

/**
 * @param {Account} before
 * @param {Account} now
 */
function hasLostAccess(before, now) {
  if (before.user !== now.user || Boolean(before.auditor) !== Boolean(now.auditor)) return true;
  if (now.role === "admin") return false;
  return before.role === "admin" || (before.leads ?? []).some((id) => !now.leads?.includes(id));
}
