import assert from "node:assert/strict";
import { test } from "node:test";
import {
  AlertRule,
  BACKGROUND_DELAY_MS,
  NO_INPUT_MS,
} from "../../zmqchat/pages/shell/alert-rule.js";
import { KnownPause } from "../../zmqchat/pages/shell/known-pause.js";
import { Browser, pass } from "./alerts.mjs";

const STEP_MS = 100;
const LATER = 3600_000;

/** A node that needs a step to respond, and sends PAUSE to the agent's desks. */
function startNode(t) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const node = { end: null, requests: 0, pauses: [] };
  node.fetchEnd = async () => {
    const end = node.end ?? 0;
    node.requests += 1;
    await new Promise((resolve) => setTimeout(resolve, STEP_MS));
    return end;
  };
  node.store = (end) => {
    node.end = end;
    for (const pause of node.pauses) pause.set(end);
  };
  return node;
}

/** A desk in the background, which has just begun to load the pause. */
function openDesk(t, node, page = {}) {
  const pause = new KnownPause(node.fetchEnd, () => Date.now());
  const browser = new Browser();
  const isPaused = () => pause.isActive;
  const rule = new AlertRule({ isWorking: () => false, ...page, isPaused, ...browser.outputs });
  rule.connected(0);
  pause.load();
  node.pauses.push(pause);
  /** Let only this customer wait, and return who has sounded within the time. */
  const show = async (name, ms = BACKGROUND_DELAY_MS) => {
    rule.update(new Map([[name, { kind: "pressing", seq: 1, time: 0 }]]));
    await pass(t, ms, STEP_MS);
    return browser.alerts.splice(0).map(({ conversation }) => conversation);
  };
  return { pause, show };
}

test("a pause set in one tab, and its end, reach the other without a request", async (t) => {
  const node = startNode(t);
  const [first, second] = [openDesk(t, node), openDesk(t, node)];
  assert.deepEqual(await second.show("ann"), ["ann"]);
  let renders = 0;
  second.pause.onChanged = () => (renders += 1);
  node.store(LATER);
  assert.deepEqual([await first.show("bob"), await second.show("bob")], [[], []]);
  node.store(null);
  assert.deepEqual(await second.show("cat"), ["cat"]);
  assert.deepEqual([node.requests, renders], [2, 2]);
});

test("a pause silences the late sound of a chat in sight", async (t) => {
  const node = startNode(t);
  const { show } = openDesk(t, node, { isWorking: () => true, isSeen: () => true });
  await show("ann");
  assert.deepEqual(await show("ann", NO_INPUT_MS), ["ann"]);
  await show("bob");
  node.store(LATER);
  assert.deepEqual(await show("bob", NO_INPUT_MS), []);
});

test("a page knows a stored pause without an event, until it runs out", async (t) => {
  const node = startNode(t);
  node.end = 2 * BACKGROUND_DELAY_MS;
  const { show } = openDesk(t, node);
  assert.deepEqual([await show("ann"), await show("bob")], [[], ["bob"]]);
});

test("an older response does not undo an event", async (t) => {
  const node = startNode(t);
  const { pause } = openDesk(t, node);
  await pass(t, 0);
  node.store(LATER);
  await pass(t, STEP_MS);
  assert.equal(pause.end, LATER);
});
