/**
 * A widget on one page. It runs the served frame's `Api` and `Connection`, with their timeouts and
 * retries. The order of its requests imitates widget.js and the frame.
 */

import { createHmac, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { runInThisContext } from "node:vm";
import { Network } from "../desks/network.mjs";
import { begin, count, finish, KEY, now } from "./records.mjs";

const FRAME_ATTEMPTS = 5;
const TIMEOUT_MS = 6000;
const REPEAT_MS = 10_000; // for a message or a RESUME without a response
const RETRY_MS = 2000;
const ignore = () => {};

/** Download what all widgets share. `subnet` separates the addresses of the processes. */
export async function loadSite({ origin, shop, secret, subnet }) {
  const download = async (path) => (await fetch(origin + path)).text();
  const query = new URLSearchParams({ site: "shop", lang: ",,en", host: shop });
  const frame = await download(`/chat?${query}`);
  const assets = [...new Set(frame.match(/\/pages\/[^"]+\.(?:js|css)/g))];
  const bundle = await download(assets.find((path) => /page-framed.*\.js$/.test(path)));
  const modules = bundle.replace(/await \$use\("framed\/framed\.js"\);\s*$/, "");
  const source = `"use strict"; ({fetch, WebSocket, location, globalThis}) => {${modules}; return $use}`;
  const givesWay = (await download("/widget.js")).includes("waitMs");
  return { origin, shop, secret, subnet, query, assets, givesWay, run: runInThisContext(source) };
}

function signToken(user, secret) {
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const claims = { iss: "shop", sub: user, name: user, exp: Math.floor(Date.now() / 1000) + 240 };
  const text = `${encode({ alg: "HS256", typ: "JWT" })}.${encode(claims)}`;
  return `${text}.${createHmac("sha256", secret).update(text).digest("base64url")}`;
}

export class Widget {
  static #count = 0;
  incoming = new Map(); // the records of messages on their way here, by text
  isOnline = false;
  #number = Widget.#count++;
  #welcomed = Promise.withResolvers();
  #unsent = new Map();
  #hasLeft = false;
  #seq = 0;
  #site;
  #network;
  #globals;
  #api;
  #connection;
  #welcome;
  #offline;
  #resumeTimer;

  /** A guest has no `name`. With the `identity` from an earlier page, the files are cached too. */
  constructor(site, { name, identity, page, isOpen = false, mayWait = false }) {
    Object.assign(this, { name, identity, page, isOpen, mayWait });
    this.#site = site;
    // Nodes limit each address.
    const address = `127.${site.subnet}.${(this.#number >> 7) & 255}.${(this.#number & 127) + 1}`;
    this.#network = new Network(site.origin, "", address);
    this.#globals = this.#network.globals;
  }

  /** Resolves once the widget is online, which may be never. */
  async start({ skipsFiles = false } = {}) {
    if (skipsFiles || (await this.#loadScripts())) await this.#connect();
    await this.#welcomed.promise;
    this.reported = this.#reportVisit();
  }

  /** Resolves with the acknowledgement. */
  async write(msg, record = {}) {
    const clientId = randomUUID();
    const people = { sender: this.identity.user, receiver: this.#welcome.desk };
    const data = { msg, clientId, ...people, route: { page: this.page } };
    const send = () => this.#connection.send({ key: KEY.MESSAGE, data });
    const timer = setInterval(send, REPEAT_MS);
    send();
    this.#connection.hurry?.(); // older builds lack it
    await new Promise((onAck) => this.#unsent.set(clientId, { send, onAck, timer }));
    clearInterval(timer);
    this.#unsent.delete(clientId);
    record.acked = now();
  }

  leave() {
    this.#hasLeft = true;
    this.#connection?.stop("");
    this.#network.close();
    for (const { timer } of this.#unsent.values()) clearInterval(timer);
    finish(this.#offline);
  }

  /** A page that was left runs no more code. */
  #fetch = async (address, options) => {
    const request = this.#hasLeft ? null : this.#globals.fetch(address, options);
    await request?.catch(ignore);
    return this.#hasLeft ? new Promise(ignore) : request;
  };

  #get(path, signal) {
    return this.#fetch(path, { signal }).catch(ignore);
  }

  async #loadScripts() {
    if (!this.identity && !(await this.#get("/widget.js"))?.ok) return false;
    const admitted = this.#loadAppearance();
    if (this.#givesWay) await admitted;
    return this.#loadFrame();
  }

  get #givesWay() {
    return this.mayWait && this.#site.givesWay;
  }

  /** Resolves once the node admits a closed widget, or fails to respond. */
  async #loadAppearance() {
    const request = this.#get(`/widget-look.js?${this.#site.query}`);
    const script = await (await Promise.race([request, sleep(TIMEOUT_MS)]))?.text();
    const waitMs = Number(script?.match(/\.waitMs=(\d+)/)?.[1]);
    if (!waitMs || !this.#givesWay) return;
    await sleep(waitMs * (0.75 + Math.random() / 2));
    await this.#loadAppearance();
  }

  async #loadFrame() {
    for (let attempt = 1; attempt <= FRAME_ATTEMPTS; attempt += 1) {
      const signal = AbortSignal.timeout(TIMEOUT_MS * attempt);
      const frame = await this.#get(`/chat?${this.#site.query}`, signal);
      const paths = frame?.ok && !this.identity ? this.#site.assets : [];
      const files = await Promise.all(paths.map((path) => this.#get(path, signal)));
      if ([frame, ...files].every((response) => response?.ok)) return true;
      if (!signal.aborted) await sleep(5000 * attempt); // an error page looks like a slow frame
      await sleep(1000 * (2 ** attempt - 2));
    }
    return false;
  }

  async #connect() {
    const location = new URL(this.#site.origin);
    const view = { location, document: { visibilityState: "visible" }, crypto };
    const use = this.#site.run({
      ...this.#globals,
      fetch: this.#fetch,
      location,
      globalThis: view,
    });
    const { Connection } = await use("client/connection.js");
    const nodes = new (await use("client/nodes.js")).NodeList([location.origin]);
    const credentials = new (await use("client/credentials.js")).Credentials(true);
    this.#api = new (await use("net/api.js")).Api(nodes, credentials);
    while (!this.identity) this.identity = await this.#identify().catch(() => sleep(RETRY_MS));
    credentials.setBearerToken(this.identity.token);
    this.#connection = new Connection({
      user: this.identity.user,
      api: this.#api,
      pollingApi: this.#api,
      nodes,
      isWatched: () => this.isOpen,
      onEvent: (event) => this.#onEvent(event),
      onState: (state) => this.#onState(state),
    });
    this.#connection.start();
    if (this.isOpen) this.#loadHistory();
  }

  #identify() {
    if (this.name) return this.#api.exchangeSiteToken(signToken(this.name, this.#site.secret));
    return this.#api.createIdentity(`Visitor ${this.#number}`, "shop");
  }

  async #loadHistory() {
    const page = await this.#api.history(this.identity.user).catch(() => sleep(RETRY_MS));
    if (!page) return this.#loadHistory();
    for (const data of page.messages) this.#onEvent({ key: KEY.MESSAGE, data });
    this.#seq = Math.max(this.#seq, ...page.messages.map(({ seq }) => seq));
  }

  #onState({ name }) {
    const wasOnline = this.isOnline;
    this.isOnline = name === "online";
    if (this.isOnline) finish(this.#offline);
    else if (wasOnline && !this.#hasLeft) this.#offline = begin("offline");
  }

  #onEvent({ key, data }) {
    if (key === KEY.WELCOME) this.#onWelcome(data);
    if ((key === KEY.WELCOME && !data.deskHere) || (key === KEY.DESK && !data.here)) {
      count("nobody_here", { user: this.identity.user });
    }
    if (key === KEY.MESSAGE) {
      if (data.seq === this.#seq + 1) this.#seq += 1;
      finish(this.incoming.get(data.msg));
      this.incoming.delete(data.msg);
    }
    if (key === KEY.RESUME) {
      clearTimeout(this.#resumeTimer);
      if (!("deskRead" in data)) this.#api.getReadState(this.identity.user).catch(ignore);
      if (!data.complete) this.#loadHistory();
    }
    if (key === KEY.MESSAGE || key === KEY.ACK) this.#unsent.get(data.clientId)?.onAck();
  }

  #onWelcome(welcome) {
    if (this.isOpen && !this.#welcome) this.#api.getReadState(this.identity.user).catch(ignore);
    if (this.isOpen && this.#welcome) this.#resume();
    if (!this.isOpen && this.incoming.size > 0) this.#loadHistory(); // for the unread messages
    this.#welcome = welcome;
    this.#welcomed.resolve();
    for (const { send } of this.#unsent.values()) send();
  }

  #resume() {
    const data = { conversation: this.identity.user, after: this.#seq, marks: true };
    this.#connection.send({ key: KEY.RESUME, data });
    clearTimeout(this.#resumeTimer);
    this.#resumeTimer = setTimeout(() => this.#loadHistory(), REPEAT_MS);
  }

  #reportVisit() {
    const device = { language: "en-US", timeZone: "UTC", browser: "Chrome", system: "Linux" };
    const place = { title: `Page ${this.#number}`, address: `${this.page}/${this.#number}` };
    const body = { visit: { site: "shop", ...place, ...device } };
    if (this.name) {
      body.said = { email: "", fields: {} };
      body.token = signToken(this.name, this.#site.secret);
    }
    const options = { params: { user: this.identity.user }, repeat: "safe", isBackground: true };
    return this.#api.changes.send("/api/customers/{user}", { ...options, body }).catch(ignore);
  }
}
