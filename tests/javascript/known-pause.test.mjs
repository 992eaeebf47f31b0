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

/** A node that sends PAUSE to the agent's desks. */
function startNode(t) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const node = { pauses: [] };
  node.store = (end) => {
    for (const pause of node.pauses) pause.set(end);
  };
  return node;
}

/** A desk in the background. */
function openDesk(t, node, page = {}) {
  const pause = new KnownPause(() => Date.now());
  const browser = new Browser();
  const isPaused = () => pause.isActive;
  const rule = new AlertRule({ isWorking: () => false, ...page, isPaused, ...browser.outputs });
  rule.connected(0);
  node.pauses.push(pause);
  /** Let only this customer wait, and return who has sounded within the time. */
  const show = async (name, ms = BACKGROUND_DELAY_MS) => {
    rule.update(new Map([[name, { kind: "pressing", seq: 1, time: 0 }]]));
    await pass(t, ms, STEP_MS);
    return browser.alerts.splice(0).map(({ conversation }) => conversation);
  };
  return { pause, show };
}

test("a pause set in one tab, and its end, reach the other", async (t) => {
  const node = startNode(t);
  const [first, second] = [openDesk(t, node), openDesk(t, node)];
  assert.deepEqual(await second.show("ann"), ["ann"]);
  let renders = 0;
  second.pause.onChanged = () => (renders += 1);
  node.store(LATER);
  assert.deepEqual([await first.show("bob"), await second.show("bob")], [[], []]);
  node.store(null);
  assert.deepEqual(await second.show("cat"), ["cat"]);
  assert.equal(renders, 2);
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

test("a pause runs out without an event", async (t) => {
  const node = startNode(t);
  const { show } = openDesk(t, node);
  node.store(2 * BACKGROUND_DELAY_MS);
  assert.deepEqual([await show("ann"), await show("bob")], [[], ["bob"]]);
});
