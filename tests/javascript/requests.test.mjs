import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import {
  checkResponse,
  QueryTimeout,
  RateLimited,
  Refused,
  Unreachable,
} from "../../zmqchat/pages/client/rest.js";
import { Changes, OutcomeUnknown } from "../../zmqchat/pages/net/changes.js";
import {
  markMissed,
  refreshAll,
  refreshMissed,
  Resource,
} from "../../zmqchat/pages/net/resource.js";

const lost = (count) => Array.from({ length: count }, () => new Unreachable("timeout"));

/** Each request fails with the next error, and each pause lasts 20 s. */
function openChanges(errors) {
  const seen = { sent: [], reloads: 0 };
  let time = 0;
  const sleep = async () => {
    time += 20_000;
  };
  const sendOnce = async ({ path, body }) => {
    seen.sent.push(`${path} ${body.act}`);
    if (errors.length > 0) throw errors.shift();
    return body.act;
  };
  const changes = new Changes(sendOnce, () => seen.reloads++, { now: () => time, sleep });
  const send = (repeat, act = "add") =>
    changes.send("/{user}", { params: { user: "a/b" }, body: { act }, repeat });
  return { changes, send, seen };
}

for (const [repeat, attempts] of [
  ["never", 1],
  ["safe", 3],
]) {
  test(`"${repeat}" is unknown after ${attempts} attempts`, async () => {
    const { send, seen } = openChanges(lost(9));
    await assert.rejects(send(repeat), OutcomeUnknown);
    assert.deepEqual([seen.sent.length, seen.reloads], [attempts, 1]);
  });
}

test("a note is repeated beyond a minute, and the page knows that it is still trying", async () => {
  const { changes, send } = openChanges(lost(9));
  const counts = [];
  changes.watchers.add(() => counts.push(`${changes.pendingCount}/${changes.retryingCount}`));
  assert.equal(await send("until-done"), "add");
  assert.deepEqual(counts, ["1/0", "1/1", "0/0"]);
});

test("a rate limit is a refusal only if no earlier attempt may have worked", async () => {
  const limited = new RateLimited("slow down", 1);
  await assert.rejects(openChanges([limited]).send("safe"), RateLimited);
  assert.equal(await openChanges([...lost(1), limited]).send("safe"), "add");
});

test("a second press joins the first, and a later change waits for its repeats", async () => {
  const { send, seen } = openChanges(lost(1));
  await Promise.all([send("safe"), send("safe"), send("safe", "remove")]);
  assert.deepEqual(seen.sent, ["/a%2Fb add", "/a%2Fb add", "/a%2Fb remove"]);
});

function openResource(context, options) {
  const requests = [];
  const load = () => new Promise((resolve, reject) => requests.push({ resolve, reject }));
  const resource = new Resource(load, () => {}, options);
  const respond = (index, result) => {
    if (result instanceof Error) requests[index].reject(result);
    else requests[index].resolve(result);
    return drainPromises();
  };
  context.after(() => resource.close());
  resource.open("ann");
  return { resource, respond, shown: () => [resource.state, resource.data] };
}

test("a response belongs to the key that asked for it", async (context) => {
  const { resource, respond, shown } = openResource(context);
  resource.open("bob");
  await respond(0, "Ann's");
  assert.deepEqual(shown(), ["loading", undefined]);
  await respond(1, "Bob's");
  assert.deepEqual(shown(), ["loaded", "Bob's"]);
});

test("a failed load has no data, and recovers by itself", async (context) => {
  const timer = context.mock.method(globalThis, "setTimeout", () => 0);
  const { respond, shown } = openResource(context);
  await respond(0, new Unreachable("timeout"));
  assert.deepEqual(shown(), ["failed", undefined]);
  timer.mock.calls[0].arguments[0]();
  await drainPromises();
  await respond(1, []);
  assert.deepEqual(shown(), ["loaded", []]);
});

test("a refusal stands until a refresh", async (context) => {
  const { resource, respond, shown } = openResource(context);
  await respond(0, new Refused("no", "forbidden"));
  assert.equal(resource.error.code, "forbidden");
  refreshAll();
  await respond(1, 0);
  assert.deepEqual(shown(), ["loaded", 0]);
});

test("a slow load does not undo a newer change", async (context) => {
  const { resource, respond } = openResource(context);
  resource.set("ann", "saved");
  await respond(0, "stale");
  assert.equal(resource.data, "saved");
  await respond(1, "fresh");
  assert.equal(resource.data, "fresh");
});

test("a refresh waits for the next load only, although polls go on", async (context) => {
  const { resource, respond } = openResource(context);
  let seen;
  resource.refresh().then(() => (seen = resource.data));
  await respond(0, "older");
  resource.refresh();
  await respond(1, "newer");
  assert.equal(seen, "newer");
});

test("a report that is too slow for the database is not run again", async (context) => {
  const timer = context.mock.method(globalThis, "setTimeout", () => 0);
  const { resource, respond } = openResource(context, { retriesSlowQuery: false });
  await respond(0, new QueryTimeout("slow"));
  assert.ok(resource.error instanceof QueryTimeout);
  assert.equal(timer.mock.calls.length, 0);
});

for (const [status, code, expected] of [
  [429, "too_many_scheduled", 1],
  [500, "internal", 5],
]) {
  test(`${code} refuses a text at attempt ${expected}`, async () => {
    let attempts = 0;
    const sendOnce = async () => {
      assert.ok(++attempts <= expected);
      checkResponse("node", status, { code: 0, error: code }, new Map());
    };
    const changes = new Changes(sendOnce, () => {}, { now: () => 0, sleep: async () => {} });
    await assert.rejects(changes.send("/", { repeat: "until-done" }), { code });
    assert.equal(attempts, expected);
  });
}

test("the first connection reloads only what has failed or may have missed an event", async () => {
  const loads = [];
  const load = async (key) => {
    loads.push(key);
    if (key === "failed") throw new Refused("", "forbidden");
    return key;
  };
  const options = { live: {}, still: { hasEvents: false }, failed: { hasEvents: false } };
  const resources = Object.keys(options).map((key) => {
    const resource = new Resource(load, () => {}, options[key]);
    resource.open(key);
    return resource;
  });
  await drainPromises();
  loads.length = 0;
  refreshMissed();
  await drainPromises();
  for (const resource of resources) resource.close();
  assert.deepEqual(loads, ["live", "failed"]);
});

/** Open four resources, whose reloads wait until the test ends them. */
async function openSeveral(context) {
  const reloads = [];
  const resources = ["a", "b", "c", "d"].map((key) => {
    const reload = () => new Promise((resolve, reject) => reloads.push({ key, resolve, reject }));
    const load = async () => (resource.data ? reload() : "old");
    const resource = new Resource(load, () => {});
    context.after(() => resource.close());
    resource.open(key);
    return resource;
  });
  await drainPromises();
  const started = () => drainPromises().then(() => reloads.map(({ key }) => key).join(""));
  return { resources, reloads, started };
}

test("a reconnect reloads two resources at a time, and goes on after a failure", async (context) => {
  context.mock.method(globalThis, "setTimeout", () => 0);
  const { reloads, started } = await openSeveral(context);
  refreshAll();
  assert.equal(await started(), "dc");
  reloads[0].resolve("new");
  assert.equal(await started(), "dcb");
  reloads[1].reject(new Unreachable("timeout"));
  assert.equal(await started(), "dcba");
});

test("a resource that was reloaded or closed before its turn is skipped", async (context) => {
  const { resources, reloads, started } = await openSeveral(context);
  refreshAll();
  resources[0].refresh();
  resources[1].close();
  for (const { resolve } of reloads) resolve("new");
  assert.equal(await started(), "dca");
});

test("a second reconnect repeats the loads that began before it", async (context) => {
  const { resources, reloads } = await openSeveral(context);
  refreshAll();
  refreshAll();
  for (const [index, { resolve }] of reloads.entries()) {
    resolve(index < 2 ? "stale" : "new");
    await drainPromises();
  }
  assert.equal(reloads.length, 6);
  assert.ok(resources.every(({ data }) => data === "new"));
});

test("missed resources wait for the call, and those without events are left out", async (context) => {
  const { resources, reloads, started } = await openSeveral(context);
  resources[3].hasEvents = false;
  const reloadRest = markMissed(resources[0]);
  resources[2].refresh();
  assert.equal(await started(), "c");
  reloadRest();
  for (const { resolve } of reloads) resolve("new");
  assert.equal(await started(), "cab");
});
