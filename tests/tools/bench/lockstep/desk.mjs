/** Runs a simulated desk that sends, receives and notices time only when it is told to. */

import { once } from "node:events";
import { setImmediate as finishPromises } from "node:timers/promises";
import { Desk } from "../cluster/desks/desk.mjs";
import { serve } from "../cluster/desks/serve.mjs";
import { Clock } from "./clock.mjs";

class SteppedDesk extends Desk {
  #clock = new Clock();
  #outgoing = [];
  #events = [];
  #responses = [];
  #socket;

  start(origin, cookie) {
    return super.start(origin, cookie, (network) => ({
      ...this.#clock.globals,
      Math: Object.create(Math, { random: { value: () => 0.5 } }),
      fetch: this.#holdRequests(network.fetch),
      WebSocket: this.#holdEvents(network.WebSocket),
    }));
  }

  slowUnattendedRenders() {}

  /** Send one request or event, and return its entry of `listSent`. */
  async sendNext() {
    await this.#outgoing.shift()();
    await this.#flushSocket();
    return this.network.sent.at(-1);
  }

  /** Receive, and run the timers up to `endMs`. Return true once there is something to send. */
  async runUntil(endMs) {
    await this.#flushSocket();
    for (const receive of [...this.#events.splice(0), ...this.#responses.splice(0)]) {
      receive();
      await finishPromises();
    }
    while (this.#outgoing.length === 0 && this.#clock.advance(endMs)) await finishPromises();
    return this.#outgoing.length > 0;
  }

  /** The pong follows everything that either side has written. */
  async #flushSocket() {
    const socket = this.#socket;
    if (!socket) return;
    if (socket.readyState === socket.CONNECTING) await once(socket, "open");
    socket.ping();
    await once(socket, "pong");
  }

  #holdRequests(fetch) {
    return (...request) =>
      new Promise((resolve) => {
        this.#outgoing.push(async () => {
          const response = fetch(...request);
          await Promise.allSettled([response]);
          this.#responses.push(() => resolve(response));
        });
      });
  }

  #holdEvents(WebSocket) {
    const desk = this;
    return class extends WebSocket {
      constructor(...values) {
        super(...values);
        desk.#socket = this;
      }

      send(text) {
        desk.#outgoing.push(() => super.send(text));
      }

      emit(type, ...values) {
        if (type !== "message") return super.emit(type, ...values);
        desk.#events.push(() => super.emit(type, ...values));
        return true;
      }
    };
  }
}

serve(SteppedDesk);
