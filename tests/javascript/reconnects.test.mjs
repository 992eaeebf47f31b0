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
async function connect({ isWatched, lastSeq = 0 }) {
  const world = new World();
  Math.random = () => 0.999;
  const page = { attempts: [], states: [], shown: [], failure: null };
  globalThis.WebSocket = class {
    static OPEN = 1;
    readyState = 1;
    url = "ws://n1/socket";
    constructor() {
      page.socket = this;
      const data = { node: "n1", nodes: [], continue: null, pingIntervalMs: 1e9, lastSeq };
      setTimeout(() => page.receive(KEY.WELCOME, data), 0);
    }
    send() {}
    close() {}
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
  page.connection = new Connection({ ...options, onEvent() {}, onState, isWatched });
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
