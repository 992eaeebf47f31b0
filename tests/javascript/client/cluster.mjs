/**
 * A model of the nodes, as docs/reference/protocol.md describes them. It lets a simulation run
 * hours in a second; tests/pages/client runs the client against real nodes.
 */

import { KEY } from "../../../zmqchat/pages/client/protocol.js";

export const NODE_URLS = ["http://n1.test", "http://n2.test"];
const DESK = "desk";
const PAGE_SIZE = 20; // also the most that RESUME replays; small, so that stories exceed it

const refusal = (status, error) => ({ status, code: 0, error, msg: error });
const unauthenticated = ({ Authorization = "" }) => ({
  ...refusal(401, "unauthenticated"),
  tokenEnd: Authorization.slice(-4),
});
const success = (data, more) => ({ code: 1, data, ...more });

export class Cluster {
  epoch = 1;
  limitedUntil = 0;
  deskHere = true;
  rejectsSockets = false; // as when stopping, overloaded or at a connection limit
  closeCode = 0; // sent instead of WELCOME
  socketNode = null; // the node that all addresses name
  pollRefusers = new Set(); // nodes that refuse polls and socket checks
  disabledUsers = new Set();
  refusedTexts = new Set();
  erasedUsers = new Set();
  usersByToken = new Map();
  guestCount = 0;
  details = [];
  detailsResponse = null; // sent instead of storing them
  #tokenCount = 0;
  #messageCount = 0;
  #conversations = new Map();
  #world;

  constructor(world) {
    this.#world = world;
  }

  conversation(user) {
    if (!this.#conversations.has(user)) this.#conversations.set(user, { messages: [], readSeq: 0 });
    return this.#conversations.get(user);
  }

  texts(user) {
    return this.conversation(user).messages.map(({ msg }) => msg);
  }

  answer(user, msg) {
    this.#store(user, { sender: DESK, agent: "Mia", clientId: null, msg });
  }

  edit(message, msg) {
    Object.assign(message, { msg, editedAt: this.#world.now, version: (message.version ?? 0) + 1 });
    this.broadcast(message.conversation, KEY.EDIT, message);
  }

  /** Go back to a backup that has a conversation's first messages. */
  restore(user, messageCount) {
    this.epoch += 1;
    this.lose(user, messageCount);
    this.closeSockets(1012);
  }

  /** Like `restore`, but no node notices. */
  lose(user, messageCount) {
    this.conversation(user).messages.length = messageCount;
    this.conversation(user).readSeq = 0;
  }

  closeSockets(code) {
    for (const socket of this.#world.network.sockets) socket.end(code);
  }

  broadcast(user, key, data) {
    for (const socket of this.#world.network.sockets) {
      if (socket.user === user) socket.push(key, data);
    }
  }

  respond(url, { headers, body }) {
    const path = decodeURIComponent(url.pathname);
    const user = this.usersByToken.get(headers.Authorization?.slice("Bearer ".length));
    if (this.#isLimited) return refusal(429, "rate_limited");
    if (headers.Authorization && !user) return unauthenticated(headers);
    if (this.erasedUsers.has(user)) return refusal(410, "erased");
    if (this.disabledUsers.has(user)) return refusal(403, "disabled");
    const isPolling = /\/(poll|socket-check)$/.test(path);
    if (isPolling && this.pollRefusers.has(url.origin)) return refusal(403, "forbidden");
    const { messages, readSeq } = this.conversation(user);
    switch (path) {
      case "/api/identity":
        return this.#identify(user, JSON.parse(body), headers);
      case `/api/customers/${user}`:
        if (this.detailsResponse) return this.detailsResponse;
        this.details.push({ user, ...JSON.parse(body) });
        return success({ email: "" });
      case "/api/socket-check":
        return this.rejectsSockets ? refusal(503, "busy") : success("ready");
      case "/api/messages":
        return this.#post(user, JSON.parse(body));
      case `/api/conversations/${user}/poll`:
        return this.#poll(url.origin, user, JSON.parse(body));
      case `/api/conversations/${user}/signed-in`:
      case "/api/offered-teams":
        return success([]);
      case `/chatMsg/getWebSocketAddress/${user}`:
        return success(`ws://${new URL(this.socketNode ?? url).host}/${user}`);
      case `/chatMsg/getHistoryChat/${user}`:
        return readHistory(messages, Object.fromEntries(url.searchParams));
      case `/api/conversations/${user}`:
        return success({ lastSeq: messages.length, customerReadSeq: readSeq, deskReadSeq: 0 });
      default:
        throw new Error(`${user} must not request ${path}`);
    }
  }

  welcome(socket) {
    if (this.rejectsSockets) return socket.end(1006);
    if (this.closeCode) return socket.end(this.closeCode);
    const session = { continue: null, pingIntervalMs: 10_000 };
    socket.push(KEY.WELCOME, { ...this.#describe(socket.node), ...session });
  }

  #describe(node) {
    return {
      node,
      nodes: [node],
      databaseEpoch: String(this.epoch),
      time: this.#world.now,
      desk: DESK,
      deskHere: this.deskHere,
    };
  }

  #post(user, data) {
    if (data.sender !== user || data.receiver !== DESK) throw new Error(`${user} sent ${data.msg}`);
    if (this.refusedTexts.has(data.msg)) return refusal(422, "not_stored");
    return success({ message: this.#storeOnce(user, data) });
  }

  #poll(node, user, { databaseEpoch, after, afterId, since, readSeq }) {
    const { messages, readSeq: customerReadSeq } = this.conversation(user);
    const isSameDatabase = databaseEpoch === String(this.epoch);
    const contradicted = isSameDatabase && this.#contradicts(user, { seq: after, id: afterId });
    const isValid = isSameDatabase && !contradicted;
    if (isValid) this.#markRead(user, Math.min(readSeq, messages.length));
    const complete = isValid && messages.length - after <= PAGE_SIZE;
    const changes = {
      contradicted,
      upToId: messages.at(-1)?.id,
      upTo: messages.length,
      messages: complete ? messages.slice(after) : [],
      edits: complete ? messages.filter(({ editedAt }) => editedAt >= since) : [],
      complete,
      customerReadSeq,
      deskReadSeq: 0,
    };
    return success({ ...this.#describe(node), user, changes });
  }

  receive(socket, { key, data }) {
    const { user } = socket;
    const { clientId = null } = data;
    const refuse = (code, retryable) => socket.push(KEY.ERROR, { code, clientId, retryable });
    if (this.#isLimited) return refuse("rate_limited", true);
    if (key === KEY.PING) socket.push(KEY.PING, {});
    if (key === KEY.RESUME) this.#resume(socket, data);
    if (key === KEY.RATE) socket.push(KEY.RATE, { mayRate: true, ...data });
    if (key === KEY.READ) this.#markRead(user, data.seq);
    if (key !== KEY.MESSAGE) return;
    if (data.sender !== user || data.receiver !== DESK) throw new Error(`${user} sent ${data.msg}`);
    if (this.refusedTexts.has(data.msg)) return refuse("not_stored", false);
    if (this.#world.network.hasFault()) return refuse("busy", true);
    const { id, seq, createTime } = this.#storeOnce(user, data);
    socket.push(KEY.ACK, { id, clientId, seq, createTime });
  }

  get #isLimited() {
    return this.#world.now < this.limitedUntil;
  }

  /** A site's token is the user's id, optionally followed by a dot and claims, or "expired". */
  #identify(knownUser, { token: siteToken }, headers) {
    if (siteToken === "expired") return unauthenticated(headers);
    const user = siteToken
      ? `shop:${siteToken.split(".")[0]}`
      : (knownUser ?? `v-${++this.guestCount}`);
    const token = `token-${++this.#tokenCount}`;
    this.usersByToken.set(token, user);
    return success({ user, token });
  }

  #storeOnce(user, { clientId, msg, route }) {
    const stored = this.conversation(user).messages.find((other) => other.clientId === clientId);
    return stored ?? this.#store(user, { sender: user, agent: null, clientId, msg, route });
  }

  #store(user, fields) {
    const { messages } = this.conversation(user);
    const createTime = new Date(this.#world.now).toISOString();
    const id = String(++this.#messageCount);
    const message = { ...fields, id, conversation: user, seq: messages.length + 1, createTime };
    messages.push(message);
    this.broadcast(user, KEY.MESSAGE, message);
    return message;
  }

  #markRead(user, seq) {
    const conversation = this.conversation(user);
    if (seq <= conversation.readSeq) return;
    conversation.readSeq = seq;
    this.broadcast(user, KEY.READ, { conversation: user, seq, reader: user });
  }

  #contradicts(user, { seq, id } = {}) {
    const { messages } = this.conversation(user);
    const hasOtherId = Boolean(id) && messages[seq - 1]?.id !== id;
    return messages.length < seq || hasOtherId;
  }

  #resume(socket, { after, newest }) {
    const { messages } = this.conversation(socket.user);
    const contradicted = this.#contradicts(socket.user, newest);
    const missed = messages.length - after;
    const complete = !contradicted && missed >= 0 && missed <= PAGE_SIZE;
    for (const message of complete ? messages : []) {
      if (message.seq > after) socket.push(KEY.MESSAGE, message, { isReplay: true });
      else if (message.version) socket.push(KEY.EDIT, message, { isReplay: true });
    }
    const upTo = complete ? messages.length : after;
    socket.push(KEY.RESUME, { conversation: socket.user, upTo, complete, contradicted });
  }
}

function readHistory(messages, { before = Infinity, after }) {
  const found = messages.filter(({ seq }) => seq < Number(before) && seq > Number(after ?? 0));
  const page = after === undefined ? found.slice(-PAGE_SIZE) : found.slice(0, PAGE_SIZE);
  return success(page, { hasMore: found.length > PAGE_SIZE });
}
