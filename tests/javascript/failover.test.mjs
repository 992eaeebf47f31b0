import assert from "node:assert/strict";
import { test } from "node:test";

import { retryDelayMs } from "../../zmqchat/pages/client/backoff.js";
import { NodeList } from "../../zmqchat/pages/client/nodes.js";

test("the longest delay doubles from half a second to thirty; the shortest is 0", () => {
  const longest = [0, 1, 2, 5, 6, 50].map((failures) => retryDelayMs(failures, () => 1));
  assert.deepEqual(longest, [500, 1000, 2000, 16_000, 30_000, 30_000]);
  const shortest = retryDelayMs(50, () => 0);
  assert.equal(shortest, 0);
});

test("failed nodes are tried last, and none is dropped or listed twice", () => {
  const nodes = new NodeList(["http://a:1", "http://b:2/", "http://a:1/x"]);
  const hosts = () => nodes.inOrder().map((url) => new URL(url).hostname);
  assert.deepEqual(hosts(), ["a", "b"]);
  nodes.markFailed("http://a:1");
  assert.deepEqual(hosts(), ["b", "a"]);
  nodes.promote(["http://c:3"]);
  assert.deepEqual(hosts(), ["c", "b", "a"]);
});
