import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { Preloads } from "../../zmqchat/pages/net/preloads.js";

const LOAD = { path: "/history", query: { limit: 100 } };

function preload(send = async () => "held") {
  const clock = { time: 0 };
  const preloads = new Preloads(() => clock.time);
  preloads.collect(() => [preloads.request(LOAD, send)]);
  return { clock, preloads, ask: (load = LOAD) => preloads.request(load, async () => "fresh") };
}

test("a response serves only the first equal request", async () => {
  const { ask } = preload();
  assert.equal(await ask({ ...LOAD, query: { limit: 1 } }), "fresh");
  assert.equal(await ask(), "held");
  assert.equal(await ask(), "fresh");
});

test("a response does not outlast a slow action", async () => {
  const { ask, clock } = preload();
  clock.time = 3001;
  assert.equal(await ask(), "fresh");
});

test("a response that was fresh at the opening lasts through a slow render", async () => {
  const { ask, clock, preloads } = preload();
  clock.time = 2900;
  preloads.renew();
  clock.time = 4000;
  assert.equal(await ask(), "held");
});

test("new loads do not prolong the earlier ones", async () => {
  const { ask, preloads } = preload();
  preloads.collect(() => []);
  assert.equal(await ask(), "fresh");
});

test("a failure waits for the request that takes it", async () => {
  const { ask } = preload(() => Promise.reject(new Error("hidden")));
  await drainPromises();
  await assert.rejects(ask(), /hidden/);
});

for (const [cause, end] of Object.entries({
  resuming: (preloads) => preloads.resume(),
  "another action": (preloads) => preloads.postpone([]),
  "three seconds": (_, timers) => timers.tick(3000),
})) {
  test(`a postponed load is sent after ${cause}, and delays no other`, async ({ mock }) => {
    mock.timers.enable({ apis: ["setTimeout"] });
    const preloads = new Preloads();
    const sent = [];
    preloads.postpone(["/count"]);
    for (const path of ["/count?list=all", "/history"]) {
      preloads.request({ path }, async () => sent.push(path));
    }
    await drainPromises();
    assert.deepEqual(sent, ["/history"]);
    end(preloads, mock.timers);
    await drainPromises();
    assert.deepEqual(sent, ["/history", "/count?list=all"]);
  });
}
