import assert from "node:assert/strict";
import { test } from "node:test";

import { loadScript } from "../../zmqchat/pages/widget/settings.js";

/** Load a script in a page whose tags fire these events in turn. Return the callback's call. */
function load(...events) {
  const appendChild = (tag) => {
    const type = events.shift();
    if (!type) throw new TypeError("the page requires Trusted Types");
    queueMicrotask(() => tag[`on${type}`]({ type }));
    return { remove() {} };
  };
  globalThis.document = { createElement: () => ({ append() {} }), head: { appendChild } };
  return new Promise((resolve) => {
    const onError = (failure) => resolve(failure ? "failed" : "forbidden");
    loadScript({ src: "https://chat.example" }, "/a.js", () => resolve("loaded"), onError);
  });
}

test("a script is requested three times, since a balancer may pick another node", async () => {
  assert.equal(await load("error", "error", "load"), "loaded");
  assert.equal(await load("error", "error", "error", "load"), "failed");
});

test("a page that forbids the request is no outage", async () => {
  assert.equal(await load(), "forbidden");
});
