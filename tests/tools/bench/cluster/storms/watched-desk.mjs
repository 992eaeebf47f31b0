/** A simulated desk whose progress is read from its traffic, so that all builds are judged alike. */

import { Desk } from "../desks/desk.mjs";
import { begin, count, finish, KEY, now } from "./records.mjs";

const QUIET_MS = 3000; // longer than the pause between an idle desk's renders
const ESSENTIAL = [
  /^RESUME/,
  /^\/chatMsg\/getHistoryChat\/shop/,
  /^\/api\/conversations\/shop[^/]+\/entries$/,
  /^\/api\/conversations (waiting|mine)$/,
  /^\/api\/(conversation-count|me|notifications)$/,
];

/**
 * Lasts from a disconnect until the last response to a RESUME. Without a complete replay, it lasts
 * until each essential load that the desk makes has succeeded once.
 */
class CatchUp {
  isReplayed = false;
  isReloading = false;
  #loaded = new Set();
  #pending = new Set();
  #isWelcomed = false;
  #lastAt;
  #resumedAt;
  #timer;

  constructor(user) {
    this.record = begin("catch_up", { user });
  }

  reset(isWelcomed) {
    this.#isWelcomed = isWelcomed;
    this.isReplayed = false;
    this.isReloading = false;
    this.#loaded.clear();
    this.#pending = new Set();
    this.#lastAt = now();
    this.#resumedAt = now();
    this.#finishWhenQuiet();
  }

  /** Loads from before a refused replay do not stand for those of the reload. */
  expectReload() {
    this.#loaded.clear();
  }

  /** Return a function to call with the outcome. */
  onLoad(name) {
    if (this.record.end || this.#loaded.has(name)) return;
    const isEssential = ESSENTIAL.some((pattern) => pattern.test(name));
    const pending = this.#pending.add(name);
    this.#finishWhenQuiet();
    return (isLoaded) => {
      if (pending !== this.#pending || (isEssential && !isLoaded) || !pending.delete(name)) return;
      if (isLoaded) this.#loaded.add(name);
      if (isEssential) this.#lastAt = now();
      if (name.startsWith("RESUME")) this.#resumedAt = now();
      this.#finishWhenQuiet();
    };
  }

  /** Any load may be followed by an essential one. */
  #finishWhenQuiet() {
    clearTimeout(this.#timer);
    this.record.pending = [...this.#pending];
    if (this.#pending.size > 0 || !this.#isWelcomed) return;
    this.#timer = setTimeout(() => {
      this.record.end = this.isReplayed && !this.isReloading ? this.#resumedAt : this.#lastAt;
    }, QUIET_MS);
  }
}

/** All guests share a name, or their arrivals would keep a catch-up from ending. */
function nameLoad({ pathname, searchParams }) {
  const isPartial = searchParams.has("only") || searchParams.has("conversation");
  const path = pathname.replace(/\/v-[^/]+/, "/guest");
  return [path, searchParams.get("list"), isPartial && "rows"].filter(Boolean).join(" ");
}

/** Only a full load asks for the top of "mine" while another list is shown. */
function isFullLoad(url) {
  return nameLoad(url) === "/api/conversations mine";
}

export class WatchedDesk {
  page = new Desk();
  incoming = new Map(); // the records of messages on their way here, by text
  #outgoing = new Map(); // by text, and by client id
  #resumes = new Map();
  #socket = null; // once it is welcomed
  #catchUp;
  #offline;
  #user;

  get isOnline() {
    return this.#socket !== null;
  }

  start(origin, user, cookie) {
    this.#user = user;
    return this.page.start(origin, cookie, ({ WebSocket, fetch }) => ({
      WebSocket: this.#watchSockets(WebSocket),
      fetch: (address, options) => this.#fetch(fetch, new URL(address, origin), options),
    }));
  }

  /** Hand the page events as if its node had sent them. */
  receive(events) {
    for (const event of events) this.#socket.emit("message", event, false);
  }

  write(text, record) {
    this.#outgoing.set(text, record);
    this.page.fill("text", text);
    this.page.click("send");
  }

  #watchSockets(WebSocket) {
    const desk = this;
    return class extends WebSocket {
      constructor(...values) {
        super(...values);
        this.on("close", () => desk.#onClose(this));
        this.on("message", (text) => {
          if (this.readyState === WebSocket.OPEN) desk.#onEvent(this, JSON.parse(text));
        });
      }

      close(...values) {
        desk.#onClose(this);
        super.close(...values);
      }

      send(text) {
        desk.#onSend(JSON.parse(text));
        super.send(text);
      }
    };
  }

  #onClose(socket) {
    if (socket !== this.#socket) return;
    this.#socket = null;
    this.#offline = begin("offline");
    if (!this.#catchUp || this.#catchUp.record.end) this.#catchUp = new CatchUp(this.#user);
    this.#catchUp.reset(false);
  }

  #onSend({ key, data }) {
    if (key === KEY.MESSAGE) this.#outgoing.set(data.clientId, this.#outgoing.get(data.msg));
    if (key !== KEY.RESUME) return;
    const name = `RESUME ${data.conversation ?? ""}`;
    this.#resumes.set(name, this.#catchUp?.onLoad(name));
  }

  #onEvent(socket, { key, data }) {
    if (key === KEY.WELCOME) {
      this.#socket = socket;
      finish(this.#offline);
      this.#catchUp?.reset(true);
    }
    if (key === KEY.RESUME) this.#onResumed(data);
    if (key === KEY.MESSAGE) this.#onMessage(data);
    const own = (key === KEY.MESSAGE || key === KEY.ACK) && this.#outgoing.get(data.clientId);
    if (own) own.acked ??= now();
  }

  #onResumed({ conversation, complete }) {
    this.#resumes.get(`RESUME ${conversation ?? ""}`)?.(true);
    if (!this.#catchUp) return;
    if (!complete) this.#catchUp.isReloading = true;
    if (conversation) return;
    this.#catchUp.isReplayed = complete;
    if (complete) count("replay", { user: this.#user });
    else this.#catchUp.expectReload();
  }

  #onMessage({ msg }) {
    const record = this.incoming.get(msg);
    if (this.incoming.delete(msg)) this.page.see("log", msg).then(() => finish(record));
  }

  async #fetch(fetch, url, options) {
    if (this.#catchUp && !this.#catchUp.record.end && isFullLoad(url)) {
      this.#catchUp.isReloading = true;
      count("reload", { user: this.#user });
    }
    const onOutcome = this.#catchUp?.onLoad(nameLoad(url));
    let response;
    try {
      response = await fetch(url, options);
      if (response.ok && url.pathname.includes("/getHistoryChat/")) {
        for (const message of (await response.json()).data) this.#onMessage(message);
      }
      return response;
    } finally {
      const isLoaded = response?.status < 429;
      // A desk cancels its open questions about a silent socket once it has an answer.
      count("desk_request", { failed: !isLoaded && !url.searchParams.has("session") });
      onOutcome?.(isLoaded);
    }
  }
}
