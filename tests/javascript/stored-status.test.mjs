import assert from "node:assert/strict";
import { test } from "node:test";
import { Unreachable } from "../../zmqchat/pages/client/rest.js";
import { SETTLE_MS, StoredStatus } from "../../zmqchat/pages/shell/stored-status.js";
import { pass } from "./alerts.mjs";

function open(t) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const node = { isAway: false, reads: 0, adoptions: 0 };
  const read = async () => {
    node.reads += 1;
    return node.isAway;
  };
  const status = new StoredStatus(read, () => (node.adoptions += 1));
  status.onTeamEvent(true);
  return { node, status, wait: (ms = 60_000) => pass(t, ms, 1000) };
}

test("a reconnect asks nothing, although its first event lacks the agent", async (t) => {
  const { node, status, wait } = open(t);
  status.disconnected();
  status.onTeamEvent(false);
  await wait(SETTLE_MS - 1000);
  status.onTeamEvent(true);
  await wait();
  assert.deepEqual([status.isAway, node.reads], [false, 0]);
});

for (const isAway of [true, false]) {
  test(`a reconnect adopts ${isAway ? "away" : "available"} from another device`, async (t) => {
    const { node, status, wait } = open(t);
    await status.change(!isAway, async () => {});
    status.disconnected();
    node.isAway = isAway;
    status.onTeamEvent(!isAway);
    await wait();
    assert.deepEqual([status.isAway, node.reads, node.adoptions], [isAway, 1, 1]);
  });
}

test("an event that lacks her changes nothing until the node has read her status", async (t) => {
  const { node, status, wait } = open(t);
  node.isAway = null;
  status.onTeamEvent(false);
  await wait();
  assert.equal(status.isAway, false);
  node.isAway = true;
  await wait();
  assert.equal(status.isAway, true);
});

test("a change stands while it is repeated, and ends if no node confirms it", async (t) => {
  const { status, wait } = open(t);
  let giveUp;
  const result = status.change(true, () => new Promise((_, reject) => (giveUp = reject)));
  status.disconnected();
  status.onTeamEvent(true);
  await wait();
  assert.equal(status.isAway, true);
  giveUp(new Unreachable());
  assert.equal(await result, false);
  await wait(1000);
  assert.equal(status.isAway, false);
});

test("a response from before a change does not undo it", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  let respond;
  const status = new StoredStatus(() => new Promise((resolve) => (respond = resolve)), assert.fail);
  status.onTeamEvent(false);
  await pass(t, SETTLE_MS);
  await status.change(false, async () => {});
  respond(true);
  await pass(t, 1);
  assert.equal(status.isAway, false);
});
