import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { World } from "./client/world.mjs";

let copies = 0;

/** Return a page whose `send` starts a request that is answered after a delay. */
async function openPage() {
  const { timeRequest } = await import(`../../zmqchat/pages/client/request-timeout.js?${copies++}`);
  const world = new World();
  world.tab = { act: (action) => drainPromises(void action()) };
  const send = (delayMs, { status = 200, ...options } = {}) => {
    const start = world.now;
    const request = {};
    const respond = (signal) =>
      new Promise((resolve, reject) => {
        request.signal = signal;
        signal.addEventListener("abort", reject);
        setTimeout(() => resolve([{ status }, null]), delayMs);
      });
    timeRequest(options, respond).then((result) => {
      request.outcome = `${result ? "answered" : "timed out"} after ${world.now - start}`;
    });
    return request;
  };
  const outcomeOf = async (delayMs, options) => {
    const request = send(delayMs, options);
    await world.run(15_000);
    return request.outcome;
  };
  return { world, send, outcomeOf };
}

test("a dead node lengthens no timeout", async () => {
  const { outcomeOf } = await openPage();
  for (const [delayMs, status] of [[1e9], [1e9], [5000, 504], [1e9]]) {
    assert.equal(await outcomeOf(delayMs, { status }), "timed out after 4000");
  }
});

test("a late response lengthens the timeout of the retry that is under way", async () => {
  const { world, send, outcomeOf } = await openPage();
  const first = send(6000);
  await world.run(4000);
  assert.equal(first.outcome, "timed out after 4000");
  assert.equal(await outcomeOf(6000), "answered after 6000");
  assert.equal(await outcomeOf(1e9), "timed out after 12000");
  await world.run(40_000);
  assert.equal(await outcomeOf(6000), "timed out after 4000");
});

test("only one request at a time stays open after its timeout, and not for ever", async () => {
  const { world, send } = await openPage();
  for (let round = 0; round < 2; round += 1) {
    const requests = [send(1e9), send(1e9)];
    const listAborted = () => requests.map(({ signal }) => signal.aborted);
    await world.run(4000);
    assert.deepEqual(listAborted(), [false, true]);
    await world.run(8000);
    assert.deepEqual(listAborted(), [true, true]);
  }
});

test("a request with a timeout of its own says nothing about the network", async () => {
  const { outcomeOf } = await openPage();
  assert.equal(await outcomeOf(6000, { timeoutMs: 7000 }), "answered after 6000");
  assert.equal(await outcomeOf(6000, { timeoutMs: 5000 }), "timed out after 5000");
  assert.equal(await outcomeOf(6000), "timed out after 4000");
});
