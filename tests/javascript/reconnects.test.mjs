import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { Connection } from "../../zmqchat/pages/client/connection.js";
import { NodeList } from "../../zmqchat/pages/client/nodes.js";
import { KEY } from "../../zmqchat/pages/client/protocol.js";
import { RateLimited, TimedOut, Unreachable } from "../../zmqchat/pages/client/rest.js";
import { hideShortGaps } from "../../zmqchat/pages/net/quiet-gaps.js";
import { World } from "./client/world.mjs";

const STEP_MS = 50;

/** A connection that has been online for a while. Chance always gives the longest delay. */
async function connect({
  isWatched,
  lastSeq = 0,
  pingIntervalMs = 1e9,
  handshakeMs = 0,
  tab = "visible",
}) {
  const world = new World();
  Math.random = () => 0.999;
  const page = { attempts: [], states: [], shown: [], failure: null };
  Object.assign(page, { events: [], pingCount: 0, pongMs: 0 });
  globalThis.document = { visibilityState: tab };
  globalThis.WebSocket = class {
    static OPEN = 1;
    readyState = 1;
    url = "ws://n1/socket";
    constructor() {
      page.socket = this;
      const data = { node: "n1", nodes: [], continue: null, pingIntervalMs, lastSeq };
      setTimeout(() => page.receive(KEY.WELCOME, data), handshakeMs);
    }
    send(text) {
      if (JSON.parse(text).key !== KEY.PING) return;
      page.pingCount += 1;
      setTimeout(() => page.receive(KEY.PING, {}), page.pongMs);
    }
    close(code) {
      this.closeCode = code;
    }
  };
  const getSocketAddress = async () => {
    page.attempts.push(world.now - page.lostAt);
    if (page.failure) throw page.failure;
    return "ws://n1/socket";
  };
  const show = hideShortGaps(({ name }) => page.shown.push(name));
  const onState = (state) => {
    page.states.push(state.name);
    show(state);
  };
  const options = { user: "ann", api: { getSocketAddress }, nodes: new NodeList([]) };
  const onEvent = (event) => page.events.push(event);
  page.connection = new Connection({ ...options, onEvent, onState, isWatched });
  page.receive = (key, data) => page.socket.onmessage({ data: JSON.stringify({ key, data }) });
  page.run = async (durationMs) => {
    for (let passed = 0; passed < durationMs; passed += STEP_MS) {
      await drainPromises();
      await world.run(STEP_MS);
    }
  };
  page.lose = (failure = null, code = 1006) => {
    Object.assign(page, { failure, lostAt: world.now, attempts: [], states: [], shown: [] });
    page.socket.onclose({ code, reason: "" });
  };
  page.pauses = () => page.attempts.map((at, index) => at - (page.attempts[index - 1] ?? 0));
  page.connection.start();
  await page.run(6000);
  return page;
}

const OPEN = { isWatched: () => true };
const CLOSED = { isWatched: () => false };
const DOWN = new Unreachable("connection refused");

test("a frozen page closes its socket, and shows no gap when it thaws", async () => {
  const page = await connect(OPEN);
  Object.assign(page, { states: [], shown: [] });
  page.connection.freeze();
  assert.equal(page.socket.closeCode, 4006);
  await page.run(10_000);
  assert.deepEqual(page.states, ["waiting"]);
  page.connection.checkNow();
  await page.run(200);
  assert.deepEqual([page.states, page.shown], [["waiting", "connecting", "online"], ["online"]]);
});

test("a freeze cancels a lookup, and revives no closed connection", async () => {
  const page = await connect(OPEN);
  const { socket, connection } = page;
  connection.start();
  connection.freeze();
  await page.run(1000);
  connection.stop("4501");
  connection.freeze();
  connection.checkNow();
  await page.run(1000);
  assert.equal(page.socket, socket);
  assert.equal(page.states.at(-1), "closed");
});

test("an open chat tries every 2 s for a minute, and then backs off", async () => {
  const page = await connect(OPEN);
  page.lose(DOWN);
  await page.run(60_000);
  assert.ok(page.attempts[0] <= 500);
  assert.ok(Math.max(...page.pauses()) <= 2000 + STEP_MS);
  assert.ok(page.attempts.length <= 32);
  await page.run(90_000);
  assert.ok(page.pauses().at(-1) > 29_000);
});

for (const [name, options, failure] of [
  ["an open chat after timeouts", OPEN, new TimedOut("no response")],
  ["an open chat at a limit", OPEN, new RateLimited("too many requests", 5)],
  ["a closed widget with a conversation", { ...CLOSED, lastSeq: 3 }, DOWN],
  ["a public client", {}, DOWN],
]) {
  test(`${name} tries at once, and backs off`, async () => {
    const page = await connect(options);
    page.lose(failure);
    await page.run(33_000);
    assert.deepEqual(
      page.pauses().map((ms) => Math.round(ms / 500) / 2),
      [0.5, 1, 2, 4, 8, 16],
    );
  });
}

test("a closed widget without a conversation waits, until it is opened", async () => {
  const page = await connect(CLOSED);
  page.lose();
  await page.run(4100);
  assert.ok(page.attempts.length === 1 && page.attempts[0] > 2000);
  await page.run(6000);
  page.lose();
  page.connection.checkNow();
  assert.deepEqual(page.attempts, [0]);
});

for (const [name, begin] of Object.entries({
  received: (page) => page.receive(KEY.MESSAGE, {}),
  sent: (page) => page.connection.send({ key: KEY.MESSAGE }),
})) {
  test(`a closed widget that has ${name} a message does not wait`, async () => {
    const page = await connect(CLOSED);
    begin(page);
    page.lose();
    await page.run(600);
    assert.equal(page.attempts.length, 1);
  });
}

test("Send tries at once, except after a timeout or at a limit", async () => {
  for (const [failure, expected] of [
    [DOWN, 1],
    [new TimedOut("no response"), 0],
    [new RateLimited("too many requests", 5), 0],
  ]) {
    const page = await connect(OPEN);
    page.lose(failure);
    await page.run(2000);
    const before = page.attempts.length;
    page.connection.hurry();
    page.connection.hurry();
    assert.equal(page.attempts.length - before, expected);
  }
});

test("a gap under two seconds is not shown, though its states come at once", async () => {
  const page = await connect(OPEN);
  page.lose(DOWN);
  assert.deepEqual(page.states, ["waiting"]);
  await page.run(1000);
  page.failure = null;
  await page.run(5000);
  assert.deepEqual(page.shown, ["online"]);
});

test("a longer gap is shown after two seconds, and a final end at once", async () => {
  const page = await connect(OPEN);
  page.lose(DOWN);
  await page.run(1950);
  assert.deepEqual(page.shown, []);
  await page.run(100);
  assert.deepEqual(page.shown, ["waiting"]);
  page.failure = null;
  await page.run(9000);
  assert.deepEqual(page.shown, ["waiting", "connecting", "online"]);
  page.lose(null, 4503);
  assert.deepEqual(page.shown, ["closed"]);
});

const PINGING = { ...OPEN, pingIntervalMs: 10_000 };

test("only a pong with a time is passed on", async () => {
  const page = await connect(PINGING);
  page.receive(KEY.PING, { time: 7 });
  assert.equal(page.pingCount, 1);
  assert.deepEqual(page.events.slice(1), [{ key: KEY.PING, data: { time: 7 } }]);
});

for (const [name, options, expected] of [
  ["an open chat", {}, [61, 12]],
  ["a chat with a longer interval", { pingIntervalMs: 60_000 }, [11, 2]],
  ["a chat on a slow network", { handshakeMs: 3000 }, [61, 12]],
  ["a closed widget", CLOSED, [12, 12]],
  ["a hidden tab", { tab: "hidden" }, [6, 6]],
]) {
  test(`${name} pings ${expected.join(" and ")} times in the minutes after a message`, async () => {
    const page = await connect({ ...PINGING, ...options });
    page.receive(KEY.MESSAGE, {});
    for (const count of expected) {
      page.pingCount = 0;
      await page.run(60_000);
      assert.equal(page.pingCount, count);
    }
  });
}

test("a writer leaves a frozen node within 7 s, and stays on a busy one", async () => {
  for (const [pongMs, seconds, state] of [
    [1e9, 7, "waiting"],
    [5900, 30, undefined],
  ]) {
    const page = await connect(PINGING);
    Object.assign(page, { pongMs, states: [] });
    for (let second = 0; second < seconds; second += 1) {
      page.connection.send({ key: KEY.MESSAGE });
      await page.run(1000);
    }
    assert.equal(page.states[0], state);
  }
});

test("a message does not cancel the move from a draining node", async () => {
  const page = await connect(PINGING);
  page.receive(KEY.DRAIN, { url: "http://n2", afterMs: 500 });
  page.receive(KEY.MESSAGE, {});
  await page.run(600);
  assert.equal(page.attempts.length, 2);
});

test("an idle widget leaves a draining node last, unless it is opened", async () => {
  const page = await connect(CLOSED);
  page.receive(KEY.DRAIN, { url: "http://n2", afterMs: 500 });
  await page.run(4000);
  assert.equal(page.attempts.length, 1);
  page.connection.checkNow();
  assert.equal(page.attempts.length, 2);
});
