/** A simulated desk whose socket the test directs, mutes and cuts. */

import { setTimeout as sleep } from "node:timers/promises";
import { KEY } from "../../../zmqchat/pages/client/protocol.js";
import { Desk } from "../../tools/bench/cluster/desks/desk.mjs";
import { serve } from "../../tools/bench/cluster/desks/serve.mjs";

const MODULES = [
  "chat/session.js",
  "desk/components.js",
  "desk/letters/state/desk-store.js",
  "desk/state/signals.js",
  "desk/writing/colleague-answers.js",
];
const TIMEOUTS_FROM_MS = 5000;
const QUESTION = /[?&]session=/; // asks for a verdict

class GappedDesk extends Desk {
  #page = {};
  #socket;
  #outcome = null;
  #onPong = () => {};

  async start(origin, cookie) {
    await super.start(origin, cookie, (network) => ({
      ...network,
      WebSocket: this.#watch(network.WebSocket),
      // A node would report the withheld pings as lost, even while the page is still starting.
      fetch: (url, options) =>
        QUESTION.test(url) ? new Promise(() => {}) : network.fetch(url, options),
      // A busy machine must cause no gap, and no slow timer may repair an omission.
      setTimeout: (run, ms = 0) => (ms < TIMEOUTS_FROM_MS ? setTimeout(run, ms / 10) : 0),
    }));
    for (const name of MODULES) Object.assign(this.#page, await this.use(name));
    const { gapReplayed, listsResynced } = this.#page;
    let outcome = "reloaded";
    gapReplayed.subscribe(({ missed }) => {
      outcome = missed ? "replayed without hints" : "replayed";
    });
    listsResynced.subscribe(() => {
      this.#outcome ??= outcome;
      outcome = "reloaded";
    });
  }

  slowUnattendedRenders() {}

  /** Return the pong, even if the page does not get it. */
  ping() {
    this.#socket.send(JSON.stringify({ key: KEY.PING }), true);
    return new Promise((resolve) => {
      this.#onPong = resolve;
    });
  }

  mute() {
    Object.assign(this.#socket, { isMuted: true, events: [] });
  }

  /** Since the socket was opened or muted. */
  listEvents() {
    return this.#socket.events;
  }

  /** Cut the socket, and return how the desk has caught up at this address. */
  async moveTo(address) {
    this.#outcome = null;
    this.#page.api.getSocketAddress = async () => address;
    this.#socket.isMuted = true;
    this.#socket.terminate();
    this.#page.connection.start();
    while (!this.#outcome) await sleep(10);
    return this.#outcome;
  }

  /** The conversations in which the agent has scheduled an answer. */
  listScheduled() {
    return [...this.#page.lists.queue.scheduled.keys()];
  }

  stop() {
    this.#page.connection.stop("signed_out");
  }

  async describe() {
    await this.ping();
    await this.settle();
    const { chat, colleagueAnswers, details, entries, letterStore, mentions } = this.#page;
    const { names, person, presence, roster, team } = this.#page;
    const perRow = (describe) =>
      Object.fromEntries(roster.names.map((name) => [name, describe(name) ?? null]));
    return {
      texts: perRow((name) => roster.summary(name).newest?.msg),
      cases: perRow((name) => roster.summary(name).case),
      unread: perRow((name) => roster.unreadCount(name)),
      failures: perRow((name) => roster.getFailure(name)),
      names: perRow((name) => names.get(name)),
      drafts: perRow((name) => letterStore.colleagues(name).map(({ user }) => user)),
      online: [...presence.people.keys()].sort(),
      team: team.others.map(({ user, here }) => [user, here]).sort(),
      bell: mentions.unread.map(({ entry }) => entry),
      setAside: this.getText("set-aside-open"),
      messages: chat.messages.map(({ msg }) => msg),
      entries: entries.all.map(({ id }) => id),
      address: details.email,
      linked: person.linked.map(({ conversation }) => conversation),
      scheduled: [this.getText("scheduled").match(/text \d+/g), colleagueAnswers.data?.length],
    };
  }

  #watch(WebSocket) {
    const desk = this;
    return class extends WebSocket {
      events = [];
      isMuted = false;

      constructor(...values) {
        super(...values);
        desk.#socket = this;
      }

      /**
       * Only the test pings, so that it knows the desk's checkpoint. A timer's report of viewing
       * needs an access check, which would hold up the jobs of a node without its database.
       */
      send(text, isOfTest = false) {
        if (isOfTest || ![KEY.PING, KEY.TYPING].includes(JSON.parse(text).key)) super.send(text);
      }

      emit(type, ...values) {
        if (type === "message") {
          const event = JSON.parse(values[0]);
          if (event.key === KEY.PING) desk.#onPong(event.data);
          else this.events.push(event);
        }
        return this.isMuted || super.emit(type, ...values);
      }
    };
  }
}

serve(GappedDesk);
