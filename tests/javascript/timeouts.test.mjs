import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { ChatApi } from "../../zmqchat/pages/client/chat-api.js";
import { CoalescedLoad } from "../../zmqchat/pages/client/coalesced-load.js";
import { NodeList } from "../../zmqchat/pages/client/nodes.js";
import { NO_AUTH, Unreachable } from "../../zmqchat/pages/client/rest.js";

const BALANCER = ["http://chat", "http://chat"];
const TIMEOUT_MS = 4000;

const hang = (signal) => new Promise((_, reject) => signal.addEventListener("abort", reject));
const reset = () => Promise.reject(new TypeError("connection reset"));
const answer = (status) => async () => ({ status, headers: new Headers(), json: async () => null });
const loadList = (api, signal) => api.request({ path: "/api/conversations", signal });

/** Run a request that fails everywhere, and return the milliseconds between its attempts. */
async function listPauses(context, { urls = BALANCER, respond = hang, send = loadList }) {
  const timers = new Set();
  const pauses = [];
  let now = 0;
  let failedAt;
  context.mock.method(Math, "random", () => 0);
  context.mock.method(globalThis, "clearTimeout", (timer) => timers.delete(timer));
  context.mock.method(globalThis, "setTimeout", (run, ms) => {
    const timer = { run, at: now + ms };
    timers.add(timer);
    return timer;
  });
  context.mock.method(globalThis, "fetch", async (_url, { signal }) => {
    if (failedAt !== undefined) pauses.push(now - failedAt);
    signal.throwIfAborted();
    failedAt = respond === hang ? now + TIMEOUT_MS : now;
    return respond(signal);
  });
  const nodes = new NodeList(urls);
  nodes.promote(urls);
  const failure = assert.rejects(send(new ChatApi(nodes, { authFor: () => NO_AUTH })), Unreachable);
  await drainPromises();
  while (timers.size > 0) {
    const [timer] = [...timers].sort((one, other) => one.at - other.at);
    timers.delete(timer);
    now = timer.at;
    timer.run();
    await drainPromises();
  }
  await failure;
  return pauses;
}

for (const [name, respond] of Object.entries({ page: hang, proxy: answer(504) })) {
  test(`a load pauses longer after each timeout of the ${name}`, async (context) => {
    assert.deepEqual(await listPauses(context, { respond }), [500, 1000, 2000, 4000]);
  });
}

const WITHOUT_PAUSE = {
  "a reset connection": { respond: reset },
  "a dead node behind the balancer": { respond: answer(502) },
  "another node's address": { urls: [..."abcde"].map((host) => `http://${host}`) },
  "a new identity": { send: (api) => api.createIdentity("Zoe") },
  "a renewed identity": { send: (api) => api.renewIdentity() },
  "the socket's address": { send: (api) => api.getSocketAddress("zoe") },
  "a history": { send: (api) => api.history("zoe") },
  "a message": { send: (api) => api.sendMessage({ clientId: "a" }) },
};

for (const [name, options] of Object.entries(WITHOUT_PAUSE)) {
  test(`there is no pause for ${name}`, async (context) => {
    assert.deepEqual(await listPauses(context, options), [0, 0, 0, 0]);
  });
}

test("cancelling a load ends its pause and its attempts", async (context) => {
  const controller = new AbortController();
  setImmediate(() => controller.abort());
  const send = (api) => loadList(api, controller.signal);
  assert.deepEqual(await listPauses(context, { respond: answer(504), send }), [0]);
});

test("a page repeats one timed-out load at a time, and an urgent one beside it", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  context.mock.method(globalThis, "fetch", answer(504));
  const api = new ChatApi(new NodeList(["http://chat"]), { authFor: () => NO_AUTH });
  const repeats = new Map();
  const loads = ["queue", "bell", "history"].map((name) => {
    const repeat = () => new Promise((resolve) => repeats.set(name, resolve));
    const load = () => (loader.error ? repeat() : loadList(api));
    const loader = new CoalescedLoad(load, undefined, { isUrgent: name === "history" });
    return loader.request();
  });
  await drainPromises();
  context.mock.timers.tick(2000);
  await drainPromises();
  assert.deepEqual([...repeats.keys()], ["history", "queue"]);
  for (const finish of repeats.values()) {
    finish();
    await drainPromises();
  }
  await Promise.all(loads);
  assert.equal(repeats.size, 3);
});
