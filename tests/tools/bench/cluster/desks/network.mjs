/** One browser's `fetch` and `WebSocket`, with its own cookie and connections. */

import { once } from "node:events";
import { Agent, request } from "node:http";
import { gunzipSync } from "node:zlib";
import { now } from "./now.mjs";
import { WebSocket } from "./packages.mjs";

export class Network {
  /** Each request as "METHOD path?query", and each event as "EVENT key". */
  sent = [];
  sendTimes = new Map(); // of messages, by text
  receivedBytes = 0; // by WebSocket
  failures = 0; // requests that timed out or met an overloaded node
  connects = 0;
  pending = 0;
  #agent;
  #headers;

  constructor(origin, cookie, localAddress) {
    this.#agent = new Agent({ keepAlive: true, maxSockets: 6, localAddress });
    this.#headers = { Origin: origin, Cookie: cookie, "Accept-Encoding": "gzip" };
  }

  get globals() {
    const network = this;
    class PageSocket extends WebSocket {
      constructor(address, protocols) {
        const { localAddress } = network.#agent.options;
        super(address, protocols, { headers: network.#headers, localAddress });
        network.connects += 1;
        this.on("error", () => {}); // the page handles the close that follows
        this.on("message", (data) => {
          network.receivedBytes += data.length;
        });
      }

      send(text) {
        const { key, data } = JSON.parse(text);
        network.sent.push(`EVENT ${key}`);
        if (data?.msg && !network.sendTimes.has(data.msg)) network.sendTimes.set(data.msg, now());
        super.send(text);
      }
    }
    return { WebSocket: PageSocket, fetch: (address, options) => this.#fetch(address, options) };
  }

  /** Abort all requests. */
  close() {
    for (const queued of Object.values(this.#agent.requests).flat()) queued.destroy();
    this.#agent.destroy();
  }

  async #fetch(address, options = {}) {
    const url = new URL(address, this.#headers.Origin);
    this.sent.push(`${options.method ?? "GET"} ${url.pathname}${url.search}`);
    this.pending += 1;
    try {
      const response = await this.#exchange(url, options);
      if (response.status >= 429) this.failures += 1;
      return response;
    } catch (error) {
      this.failures += 1;
      throw error;
    } finally {
      this.pending -= 1;
    }
  }

  async #exchange(url, { method, headers, body, signal }) {
    const options = {
      method,
      signal,
      agent: this.#agent,
      headers: { ...this.#headers, ...headers },
    };
    const outgoing = request(url, options);
    outgoing.on("error", () => {}); // the awaits below report it
    outgoing.end(body);
    const [incoming] = await once(outgoing, "response");
    const raw = Buffer.concat(await incoming.toArray());
    const text = async () => String(incoming.headers["content-encoding"] ? gunzipSync(raw) : raw);
    return {
      status: incoming.statusCode,
      ok: incoming.statusCode < 300,
      headers: { get: (name) => incoming.headers[name.toLowerCase()] ?? null },
      text,
      json: async () => JSON.parse(await text()),
    };
  }
}
