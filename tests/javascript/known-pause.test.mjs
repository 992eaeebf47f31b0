import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Unreachable } from "../../zmqchat/pages/client/rest.js";
import { AlertRule, NO_INPUT_MS } from "../../zmqchat/pages/shell/alert-rule.js";
import { KnownPause, MAX_WAIT_MS, REUSE_MS } from "../../zmqchat/pages/shell/known-pause.js";
import { Browser, pass } from "./alerts.mjs";

const STEP_MS = 100;
const LATER = 3600_000;

/** A desk in the background, whose node needs a step to respond. */
async function openDesk(t, page = {}) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const node = { end: 0, requests: 0, delayMs: STEP_MS, error: null };
  const fetchEnd = async () => {
    node.requests += 1;
    await new Promise((resolve) => setTimeout(resolve, node.delayMs));
    if (node.error) throw node.error;
    return node.end;
  };
  const pause = new KnownPause(fetchEnd, null, () => Date.now());
  const browser = new Browser();
  const isPaused = () => pause.check();
  const rule = new AlertRule({ isWorking: () => false, ...page, isPaused, ...browser.outputs });
  rule.connected(0);
  pause.load();
  await pass(t, STEP_MS);
  /** Let only these customers wait, and return who has sounded within the time. */
  const show = async (names, ms = REUSE_MS) => {
    rule.update(new Map(names.map((name) => [name, { kind: "pressing", seq: 1, time: 0 }])));
    await pass(t, ms, STEP_MS);
    return browser.alerts.splice(0).map(({ conversation }) => conversation);
  };
  return { node, show };
}

test("another device's pause, and its end, arrive before the next sound", async (t) => {
  const { node, show } = await openDesk(t);
  assert.deepEqual(await show(["ann"]), ["ann"]);
  node.end = LATER;
  assert.deepEqual(await show(["bob"]), []);
  node.end = 0;
  assert.deepEqual(await show(["cat"]), ["cat"]);
});

test("a chat in sight asks for the pause only before its late sound", async (t) => {
  const { node, show } = await openDesk(t, { isWorking: () => true, isSeen: () => true });
  await show(["ann"]);
  assert.equal(node.requests, 1);
  node.end = LATER;
  assert.deepEqual([await show(["ann"], NO_INPUT_MS), node.requests], [[], 2]);
});

test("a burst of alerts costs one request", async (t) => {
  const { node, show } = await openDesk(t);
  await show(["ann"], 5 * STEP_MS);
  assert.deepEqual(await show(["ann", "bob", "cat"]), ["ann", "bob", "cat"]);
  assert.equal(node.requests, 2);
});

test("a slow node delays an alert, which a customer served meanwhile does not get", async (t) => {
  const { node, show } = await openDesk(t);
  node.delayMs = LATER;
  assert.deepEqual(await show(["ann", "bob"]), []);
  assert.deepEqual(await show(["ann"], MAX_WAIT_MS), ["ann"]);
});

for (const [end, heard] of [
  [0, ["cat"]],
  [LATER, []],
]) {
  test(`without a node, a desk that was ${end ? "" : "not "}paused stays so`, async (t) => {
    const { node, show } = await openDesk(t);
    node.end = end;
    await show(["ann"]);
    node.error = new Unreachable("down");
    await show(["bob"], 2 * MAX_WAIT_MS);
    assert.deepEqual(await show(["cat"]), heard);
  });
}

test("a pause and its end reach the browser's other tabs", { timeout: 60_000 }, async (t) => {
  let stored = 0;
  const [first, second] = [1, 2].map(() => {
    const channel = new BroadcastChannel("pause");
    t.after(() => channel.close());
    return { channel, pause: new KnownPause(async () => stored, channel, Date.now) };
  });
  await Promise.all([first.pause.load(), second.pause.load()]);
  for (const end of [Date.now() + LATER, null]) {
    stored = end ?? 0;
    first.pause.announce(end);
    await once(second.channel, "message");
    await new Promise(setImmediate);
    assert.deepEqual([first.pause.isActive, second.pause.isActive], [end > 0, end > 0]);
  }
});
