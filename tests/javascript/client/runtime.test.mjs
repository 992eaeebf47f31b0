/** The client outside a browser: missing web APIs, and other kinds of storage. */

import assert from "node:assert/strict";
import { test } from "node:test";

import { Client } from "../../../zmqchat/pages/client/client.js";
import { NODE_URLS } from "./cluster.mjs";
import { World } from "./world.mjs";

async function without(name, action) {
  const descriptor = Object.getOwnPropertyDescriptor(globalThis, name);
  delete globalThis[name];
  try {
    return await action();
  } finally {
    Object.defineProperty(globalThis, name, descriptor);
  }
}

const missing = (name) => ({ code: "missing_api", message: new RegExp(`for ${name}`) });

/** A storage that cannot list its keys. `run` decides when a call takes effect. */
function appStorage(run) {
  const values = new Map();
  return {
    values,
    getItem: (key) => run(() => values.get(key) ?? null, 100),
    setItem: (key, text) => run(() => values.set(key, text), 2000),
    removeItem: (key) => run(() => values.delete(key), 10),
  };
}

function asyncStorage(world) {
  return appStorage((action, delayMs) => {
    return new Promise((resolve) => world.later(delayMs, () => resolve(action()), world.tab));
  });
}

async function launch(world, storage, text) {
  const tab = await world.openTab({ storage });
  await tab.send(text);
  await world.run(5000);
  assert.equal(tab.state.error, null);
  return tab;
}

for (const name of ["AbortController", "Blob", "fetch", "performance", "WebSocket"]) {
  test(`without ${name}, the client names it and waits for a polyfill`, async () => {
    const world = new World();
    const tab = await without(name, () => world.openTab());
    assert.equal(tab.state.error.code, "missing_api");
    assert.match(tab.state.error.message, missing(name).message);
    await tab.send("first");
    await world.run(10_000);
    assert.deepEqual([tab.texts, tab.state.error], [["first"], null]);
  });
}

for (const name of ["crypto", "TextEncoder"]) {
  test(`without ${name}, answers arrive and send names it`, () =>
    without(name, async () => {
      const world = new World();
      const tab = await world.openTab();
      await world.run(1000);
      world.cluster.answer(tab.state.user, "Hello");
      await world.run(1000);
      assert.deepEqual([tab.texts, tab.state.error], [["Hello"], null]);
      assert.throws(() => tab.client.send("first"), missing(name));
    }));
}

test("creating and starting a client name what they lack", async () => {
  const create = () => new Client({ url: NODE_URLS });
  await without("URL", () => assert.throws(create, missing("URL")));
  await without("queueMicrotask", () => assert.throws(create().start, missing("queueMicrotask")));
});

const STORAGES = { asynchronous: asyncStorage, synchronous: () => appStorage((call) => call()) };
for (const [kind, create] of Object.entries(STORAGES)) {
  test(`an app's ${kind} storage holds the guest until the sign-out`, async () => {
    const world = new World();
    const storage = create(world);
    (await launch(world, storage, "first")).close();
    const tab = await launch(world, storage, "second");
    assert.deepEqual(tab.texts, ["first", "second"]);
    await tab.act((client) => client.signOut());
    await world.run(5000);
    assert.equal(storage.values.size, 0);
  });
}

test("neither a slow read nor a slow write undoes a sign-out", async () => {
  const world = new World();
  const storage = asyncStorage(world);
  (await launch(world, storage, "first")).close();
  const [stored] = storage.values.values();
  storage.getItem = () => new Promise((resolve) => setTimeout(() => resolve(stored), 100));
  const tab = await world.openTab({ storage });
  await tab.act((client) => client.signOut());
  await tab.act((client) => client.start());
  await world.run(1000);
  assert.equal(tab.state.user, "v-2");
  await tab.act((client) => client.signOut());
  await world.run(5000);
  assert.equal(storage.values.size, 0);
});

test("a failed read neither stops the chat nor replaces the stored guest", async () => {
  const world = new World();
  const storage = asyncStorage(world);
  (await launch(world, storage, "first")).close();
  const locked = { ...storage, getItem: () => Promise.reject(new Error("locked")) };
  assert.deepEqual((await launch(world, locked, "second")).texts, ["second"]);
  assert.deepEqual((await launch(world, storage, "third")).texts, ["first", "third"]);
});
