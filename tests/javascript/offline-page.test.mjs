import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";

const WORKER = new URL("../../zmqchat/pages/desk/notification-worker.js", import.meta.url);
const ORIGIN = "https://chat.example";

/** Return what the service worker shows for a navigation that gets this status. */
function navigate(path, status) {
  const listeners = {};
  runInNewContext(readFileSync(WORKER, "utf8"), {
    URL,
    location: { origin: ORIGIN },
    self: { addEventListener: (type, listener) => Object.assign(listeners, { [type]: listener }) },
    fetch: async () => ({ status, name: "response" }),
    caches: { match: async () => ({ name: "offline page" }) },
  });
  const request = { mode: "navigate", url: ORIGIN + path };
  return new Promise((respondWith) => listeners.fetch({ request, respondWith }));
}

for (const [path, status, expected] of [
  ["/desk", 404, "offline page"],
  ["/desk/c/ann", 404, "offline page"],
  ["/desk", 503, "offline page"],
  ["/desk", 403, "response"],
  ["/desk/typo", 404, "response"],
]) {
  test(`status ${status} at ${path} shows the ${expected}`, async () => {
    assert.equal((await navigate(path, status)).name, expected);
  });
}
