import assert from "node:assert/strict";
import { test } from "node:test";

import { World } from "./world.mjs";

const refuse = (status) => async () => ({
  status,
  headers: new Map(),
  json: async () => JSON.parse("<h1>No</h1>"),
});
const hideStatus = () => Promise.reject(new TypeError("fetch failed"));
const listUnsent = (tab) => tab.state.unsent.map(({ state, error }) => [state, error?.code]);

/** A polling client, behind a proxy that responds itself to the requests that match. */
async function openBehindProxy(matches, respond) {
  const world = new World();
  world.network.refusesUpgrades = true;
  const tab = await world.openTab();
  await world.run(20_000);
  const forward = globalThis.fetch;
  globalThis.fetch = (url, options) => (matches(options) ? respond() : forward(url, options));
  return { world, tab };
}

for (const [kind, respond, fileCode] of [
  ["visible", refuse(413), "file_too_large"],
  ["hidden", hideStatus, "proxy_refused"],
  ["disguised", refuse(404), "proxy_refused"],
]) {
  test(`a ${kind} refusal of a message lets the next one pass`, async () => {
    const { world, tab } = await openBehindProxy(({ body }) => /banned/.test(body), respond);
    await tab.send("banned");
    await tab.send("fine");
    await world.run(120_000);
    assert.deepEqual(tab.texts, ["fine"]);
    assert.deepEqual(listUnsent(tab), [["refused", "proxy_refused"]]);
  });

  test(`a ${kind} refusal of a file gives the next one its turn`, async () => {
    const { world, tab } = await openBehindProxy(({ body }) => body instanceof Blob, respond);
    for (const name of ["a.txt", "b.txt"]) {
      const file = Object.assign(new Blob(["text"], { type: "text/plain" }), { name });
      await tab.send("", { file });
    }
    await world.run(180_000);
    assert.deepEqual(listUnsent(tab), Array(2).fill(["refused", fileCode]));
  });
}

for (const [kind, respond] of [
  ["an outage", hideStatus],
  ["a proxy without routes", refuse(404)],
  ["a proxy without nodes", refuse(503)],
  ["a proxy's own sign-in", refuse(401)],
]) {
  test(`the chat continues after ${kind}`, async () => {
    let isDown = true;
    const { world, tab } = await openBehindProxy(() => isDown, respond);
    await world.run(30_000);
    await tab.send("hello");
    await world.run(300_000);
    isDown = false;
    await world.run(180_000);
    assert.deepEqual(tab.texts, ["hello"]);
  });
}

for (const [kind, respond] of [
  ["nothing responds", hideStatus],
  ["a proxy has no routes", refuse(404)],
  ["a proxy has no nodes", refuse(503)],
]) {
  test(`a file waits for as long as ${kind}`, async () => {
    const { world, tab } = await openBehindProxy(() => true, respond);
    const file = Object.assign(new Blob(["text"], { type: "text/plain" }), { name: "a.txt" });
    await tab.send("", { file });
    await world.run(300_000);
    assert.deepEqual(listUnsent(tab), [["waiting", undefined]]);
  });
}

test("a client that starts without a route names the cause, and connects later", async () => {
  const world = new World();
  const forward = globalThis.fetch;
  globalThis.fetch = refuse(404);
  const tab = await world.openTab();
  await tab.send("hello");
  await world.run(300_000);
  assert.equal(tab.state.error.code, "unreachable");
  assert.match(tab.state.error.message, /check .* the option url/);
  globalThis.fetch = forward;
  await world.run(60_000);
  assert.deepEqual(tab.texts, ["hello"]);
});

test("requests to another origin let the browser cache their preflight", async () => {
  const modes = new Set();
  const { world } = await openBehindProxy(({ cache }) => void modes.add(cache));
  await world.run(30_000);
  assert.deepEqual([...modes], [undefined]);
});
