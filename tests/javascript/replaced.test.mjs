import assert from "node:assert/strict";
import { test } from "node:test";

import { NoRoute, Refused, Unreachable } from "../../zmqchat/pages/client/rest.js";
import { UnsentMessages } from "../../zmqchat/pages/client/unsent.js";
import { isReplaced } from "../../zmqchat/pages/desk/writing/replaced.js";

const STUCK = { clientId: "stuck", conversation: "ann", msg: "Yes", file: null, writtenAt: 100 };
const own = (clientId, ms, fields) => ({
  clientId,
  createTime: new Date(ms).toISOString(),
  ...fields,
});
const settle = () => new Promise(setImmediate);

/** Each page of the history has one message. */
function makeApi(rows) {
  const messages = rows.map((row, index) => ({ ...row, seq: index + 1 }));
  return {
    get: async () => ({ data: messages.filter((one) => !one.isOthers).map(({ seq }) => seq) }),
    history: async (_name, { before = messages.length + 1 } = {}) => ({
      messages: [messages[before - 2]],
      hasMore: before > 2,
    }),
  };
}

for (const [name, rows, expected] of [
  ["a later answer from her phone", [own("phone", 101), own("laptop", 102)], true],
  ["an earlier answer", [own("phone", 99)], false],
  ["an answer from this browser", [own("laptop", 101)], false],
  ["a file of this browser's letter", [own("laptop.1", 101)], false],
  ["a colleague's answer", [own("phone", 99), own("tom", 101, { isOthers: true })], false],
  ["a withdrawn answer", [own("phone", 101, { withdrawn: true })], false],
  ["an answer after it was stored", [own("stuck", 101), own("phone", 102)], false],
]) {
  test(`${name} ${expected ? "replaces" : "does not replace"} a stuck message`, async () => {
    assert.equal(await isReplaced(makeApi(rows), STUCK, (id) => id === "laptop"), expected);
  });
}

test("only a missing response leaves the question open", async () => {
  const failWith = (error) => isReplaced({ get: () => Promise.reject(error) }, STUCK);
  assert.equal(await failWith(new Unreachable("timeout")), null);
  assert.equal(await failWith(new NoRoute("node")), null);
  assert.equal(await failWith(new Refused("hidden", "not_found")), false);
});

test("a message is checked after a minute, waits for the result, and can be sent anyway", async ({
  mock,
}) => {
  let now = 1000;
  mock.method(Date, "now", () => now);
  mock.method(globalThis, "setTimeout", () => 0);
  const events = [];
  const results = [null, true];
  const saved = new Set();
  const storage = { put: (one) => saved.add(one), all: () => [...saved] };
  const unsent = new UnsentMessages(
    storage,
    () => events.push("sent") > 0,
    () => {},
  );
  unsent.stuckCheck = {
    isReplaced: async () => results.shift(),
    onReplaced: () => events.push("returned"),
  };
  unsent.add(STUCK);
  now += 59_000;
  unsent.connected();
  now += 1000;
  unsent.connected();
  await settle();
  assert.deepEqual([events.splice(0), unsent.hasUnconfirmed], [["sent", "sent"], true]);
  setTimeout.mock.calls.at(-1).arguments[0]();
  await settle();
  assert.deepEqual([events.splice(0), unsent.hasUnconfirmed], [["returned"], false]);
  unsent.retry("stuck");
  assert.deepEqual(events, ["sent"]);
});
