/**
 * An agent's client without a user interface; see docs/developers/agent-client.md.
 *
 * @typedef {import("zmqchat-client").ServerEvent} ServerEvent
 * @typedef {Extract<ServerEvent, {key: 0}>["data"]} Welcome
 * @typedef {Extract<ServerEvent, {key: 3}>["data"]} Message
 */

const KEY = /** @type {const} */ ({
  WELCOME: 0,
  MESSAGE: 3,
  DRAIN: 10,
  ERASED: 12,
  PING: 13,
  CASE: 14,
  HIDDEN: 20,
  EDIT: 24,
});
const TIMEOUT_MS = 20_000;

const SIGNED_OUT = {
  /** @type {"signed out" | "connecting" | "online"} */
  status: "signed out",
  node: "", // the name of the socket's node
  error: "",
  /** @type {string[]} conversations, in the order of the queue */
  waiting: [],
  hasMoreWaiting: false,
  /** @type {Record<string, string>} display names by conversation */
  names: {},
  open: "",
  /** @type {Message[]} the newest ones of the open conversation, oldest first */
  messages: [],
  hasOlder: false,
  isSending: false,
};

/** A node's refusal that a repeat would not change. */
class Refused extends Error {}

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

export class Agent {
  #state = SIGNED_OUT;
  #onChange;
  #me = { user: "", xsrf: "" };
  /** @type {Welcome | null} */
  #welcome = null;
  /** @type {{bySeq: Map<number, Message>, firstSeq: number}} */
  #history = { bySeq: new Map(), firstSeq: Infinity };
  /** @type {{msg: string, sender: string, receiver: string, clientId: string} | null} */
  #unsent = null;
  #isListStale = false;
  #isListLoading = false;

  /** @param {(state: typeof SIGNED_OUT) => void} onChange */
  constructor(onChange) {
    this.#onChange = onChange;
  }

  /**
   * @param {string} name
   * @param {string} password
   */
  async signIn(name, password) {
    if (await this.#post("/api/sign-in", { name, password })) this.start();
  }

  /** The node then closes the WebSocket, which ends `start`. */
  async signOut() {
    await this.#post("/api/sign-out", {});
  }

  /** Stay connected for as long as the browser's cookie is valid. */
  async start() {
    if (this.#state.status !== "signed out") return;
    try {
      for (let via = ""; ; await sleep(500 + Math.random() * 1000)) {
        this.#update({ status: "connecting" });
        const { user, xsrf } = (await this.#request("/api/me")).data;
        this.#me = { user, xsrf: xsrf || this.#me.xsrf }; // only a request with the cookie gets one
        const path = `/chatMsg/getWebSocketAddress/${encodeURIComponent(user)}${via}`;
        const previous = this.#welcome;
        const { code, reason } = await this.#listen((await this.#request(path)).data);
        if (code > 4500) throw new Refused(reason); // after 4500, /api/me decides
        // After a failed handshake, ask the responding node for its own address.
        via = this.#welcome === previous ? `?via=${Math.floor(Math.random() * 1e9)}` : "";
        this.#update({ status: "connecting" });
      }
    } catch (error) {
      const isFirstVisit = this.#me.user === "";
      this.#welcome = null;
      this.open("");
      this.#update({ ...SIGNED_OUT, error: isFirstVisit ? "" : String(error) });
    }
  }

  /**
   * Show a conversation's newest messages; "" shows none.
   * @param {string} conversation
   */
  async open(conversation) {
    // Events that arrive during the request are collected here too.
    const history = { bySeq: new Map(), firstSeq: Infinity };
    this.#history = history;
    if (conversation !== this.#state.open) {
      this.#update({ open: conversation, messages: [], hasOlder: false });
    }
    if (!conversation) return;
    const page = await this.#load(`/chatMsg/getHistoryChat/${encodeURIComponent(conversation)}`);
    if (history !== this.#history) return; // a newer call has replaced this one
    history.firstSeq = page?.data[0]?.seq ?? 0;
    this.#update({ hasOlder: page?.hasMore ?? false });
    this.#merge(page?.data ?? []);
  }

  /**
   * Answer the open conversation, one message at a time. Resolves to whether it is stored.
   * @param {string} msg
   */
  async answer(msg) {
    if (this.#state.isSending) return false;
    const [sender, receiver, last] = [this.#me.user, this.#state.open, this.#unsent];
    // Every attempt has the same clientId, so the message is stored only once.
    if (last?.msg !== msg || last.sender !== sender || last.receiver !== receiver) {
      this.#unsent = { msg, sender, receiver, clientId: crypto.randomUUID() };
    }
    this.#update({ isSending: true, error: "" });
    const isStored = (await this.#load("/api/messages", this.#unsent)) !== null;
    if (isStored) this.#unsent = null;
    this.#update({ isSending: false });
    return isStored;
  }

  /**
   * Receive events until the connection ends.
   * @param {string} url
   * @returns {Promise<{code: number, reason: string}>}
   */
  #listen(url) {
    return new Promise((resolve) => {
      const socket = new WebSocket(url, "zmqchat.v1");
      /** @param {{code: number, reason: string}} result */
      const end = (result) => {
        clearTimeout(timer);
        socket.onmessage = socket.onclose = socket.onerror = null;
        socket.close();
        resolve(result);
      };
      const leave = () => end({ code: 1006, reason: "" });
      const ping = () => {
        socket.send(JSON.stringify({ key: KEY.PING }));
        timer = setTimeout(leave, TIMEOUT_MS); // a dead connection fires no close event
      };
      let timer = setTimeout(leave, TIMEOUT_MS);
      socket.onclose = end;
      socket.onerror = leave;
      socket.onmessage = ({ data }) => {
        const event = /** @type {ServerEvent} */ (JSON.parse(data));
        this.#onEvent(event);
        if (event.key === KEY.DRAIN) setTimeout(leave, event.data.afterMs);
        clearTimeout(timer);
        timer = setTimeout(ping, this.#welcome?.pingIntervalMs);
      };
    });
  }

  /** @param {ServerEvent} event */
  #onEvent(event) {
    switch (event.key) {
      case KEY.WELCOME: // load only now, so that every later change arrives as an event
        this.#welcome = event.data;
        this.#update({ status: "online", node: event.data.node });
        this.open(this.#state.open);
        return this.#loadWaiting();
      case KEY.MESSAGE:
      case KEY.EDIT:
        return event.data.conversation === this.#state.open && this.#merge([event.data]);
      case KEY.CASE:
        return this.#loadWaiting();
      case KEY.ERASED:
      case KEY.HIDDEN:
        if (event.data.conversation === null) this.open(this.#state.open);
        if (event.data.conversation === this.#state.open) this.open("");
        return this.#loadWaiting();
    }
  }

  /**
   * Keep one message per `seq`: the one with the highest `version`.
   * @param {Message[]} received
   */
  #merge(received) {
    const { bySeq, firstSeq } = this.#history;
    for (const message of received) {
      const known = bySeq.get(message.seq);
      if (!known || (message.version ?? 0) > (known.version ?? 0)) bySeq.set(message.seq, message);
    }
    if (firstSeq === Infinity) return; // the history is still loading
    const messages = [...bySeq.values()].filter(({ seq }) => seq >= firstSeq);
    this.#update({ messages: messages.sort((a, b) => a.seq - b.seq) });
  }

  /** Load the queue, at most once per second. */
  async #loadWaiting() {
    this.#isListStale = true;
    if (this.#isListLoading) return;
    this.#isListLoading = true;
    while (this.#isListStale && this.#welcome) {
      this.#isListStale = false;
      const page = await this.#load("/api/conversations?order=queue");
      if (page && this.#welcome) {
        const { open, names } = this.#state;
        this.#update({
          waiting: page.data.map((/** @type {{conversation: string}} */ row) => row.conversation),
          hasMoreWaiting: page.hasMore,
          names: { [open]: names[open], ...page.displayNames },
        });
      }
      await sleep(1000);
    }
    this.#isListLoading = false;
  }

  /**
   * Like `#request`, but show a refusal, and resolve to null.
   * @param {string} path
   * @param {object | null} [body]
   */
  #load(path, body) {
    return this.#request(path, body).catch((error) => {
      this.#update({ error: String(error) });
      return null;
    });
  }

  /**
   * Repeat a request until a node accepts or refuses it. The first attempt goes through the proxy,
   * with the cookie. If that node is down, the others accept the token from WELCOME.
   * @param {string} path
   * @param {object | null} [body]
   */
  async #request(path, body) {
    for (;;) {
      let waitS = 1 + Math.random();
      for (const node of ["", ...(this.#welcome?.nodes ?? [])]) {
        const { response, result } = await this.#fetch(node, path, body);
        if (!response || response.status >= 500) continue;
        if (response.ok) return result;
        if (response.status !== 429) throw new Refused(result.msg);
        waitS += Number(response.headers.get("Retry-After"));
        break;
      }
      await sleep(waitS * 1000);
    }
  }

  /**
   * Post once through the proxy, which passes the cookie on. Resolves to whether that succeeded.
   * @param {string} path
   * @param {object} body
   */
  async #post(path, body) {
    const { response, result } = await this.#fetch("", path, body);
    this.#update({ error: response?.ok ? "" : (result?.msg ?? "The node does not respond.") });
    return response?.ok;
  }

  /**
   * @param {string} node a node's URL, or "" for the proxy
   * @param {string} path
   * @param {object | null} [body]
   * @returns {Promise<{response?: Response, result?: any}>} neither, if the outcome is unknown
   */
  async #fetch(node, path, body) {
    try {
      const response = await fetch(node + path, {
        method: body ? "POST" : "GET",
        body: body && JSON.stringify(body),
        headers: node
          ? { Authorization: `Bearer ${this.#welcome?.renewal}` }
          : { "X-XSRF-Token": this.#me.xsrf },
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      return { response, result: await response.json() };
    } catch {
      return {};
    }
  }

  /** @param {Partial<typeof SIGNED_OUT>} change */
  #update(change) {
    this.#state = { ...this.#state, ...change };
    this.#onChange(this.#state);
  }
}
