import assert from "node:assert/strict";
import { test } from "node:test";

import { Coverage } from "../../zmqchat/pages/desk/persons/coverage.js";

const address = "zoe@home.example";
const candidates = [
  { conversation: "newest thread", channel: "email", address },
  { conversation: "typist", channel: "", address },
  { conversation: "shop:42", channel: "", address },
];
const coverage = new Coverage(
  candidates,
  new Map([
    ["shop:42", { proven: ["oldest thread"], addresses: [address] }],
    ["newest thread", { proven: [], addresses: [address] }],
    ["typist", { proven: [], addresses: [] }],
  ]),
);

test("an account covers each thread of its address, but no chat that only typed it", () => {
  const covered = candidates.map((one) => coverage.covers("shop:42", one.conversation));
  assert.deepEqual(covered, [true, false, false]);
});

test("a covered conversation gets no request of its own, in any order", () => {
  const chosen = ["shop:42", "typist", "newest thread"];
  assert.deepEqual(coverage.listRequests(chosen), ["shop:42", "typist"]);
  assert.deepEqual(coverage.listRequests(chosen.reverse()), ["typist", "shop:42"]);
});
