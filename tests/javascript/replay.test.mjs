import assert from "node:assert/strict";
import { test } from "node:test";

import { MAX_HELD_ROWS, Replay } from "../../zmqchat/pages/desk/state/replay.js";
import { Roster } from "../../zmqchat/pages/desk/state/roster.js";
import { RESPONSE_TIMEOUT_MS } from "../../zmqchat/pages/desk/state/socket-request.js";

const at = (time) => ({ time, settings: "s", hintTime: time + 1 });
const write = (roster, conversation, seq) =>
  roster.onMessage({ conversation, seq, createTime: "", receiver: "desk" });

function startDesk(first = at(1)) {
  const [roster, sent] = [new Roster(), []];
  const replay = new Replay(roster, ({ data }) => sent.push(data) > 0);
  assert.equal(replay.connected(first, false), null);
  return { replay, roster, sent };
}

test("a desk resumes from its last pong, and learns which rows changed", async () => {
  const { replay, roster, sent } = startDesk();
  write(roster, "ann", 1);
  write(roster, "partial", 7);
  replay.onPong(at(5));
  replay.disconnected();
  const replayed = replay.connected(at(9), true);
  const holds = { ann: [1, -1, 0], partial: [-1, -1, -1] };
  assert.deepEqual(sent, [{ since: 5, settings: "s", hintTime: 6, holds }]);
  write(roster, "bob", 1);
  roster.onCaseChange({ conversation: "ann", case: { version: 1, entries: 1 } });
  replay.onResponse({ complete: true });
  const changed = { withMessages: ["bob"], withEntries: ["ann"], added: ["bob"] };
  assert.deepEqual(await replayed, { complete: true, ...changed });
});

test("an interrupted replay ends in a reload, whatever pong came meanwhile", async () => {
  const { replay } = startDesk();
  const replayed = replay.connected(at(9), true);
  replay.onPong(at(10));
  replay.disconnected();
  assert.equal(await replayed, null);
  assert.equal(replay.connected(at(11), true), null);
});

test("a desk reloads if no response comes", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const replayed = startDesk().replay.connected(at(9), true);
  context.mock.timers.tick(RESPONSE_TIMEOUT_MS);
  assert.equal(await replayed, null);
});

test("a desk reloads during a load, and with too many rows", () => {
  const { replay, roster, sent } = startDesk();
  assert.equal(replay.connected(at(3), false), null);
  for (let number = 0; number <= MAX_HELD_ROWS; number += 1) write(roster, `c${number}`, 1);
  assert.equal(replay.connected(at(4), true), null);
  assert.deepEqual(sent, []);
});

test("a desk reloads once after a set-back, even if its checkpoint has passed", (context) => {
  let now = 0;
  context.mock.method(performance, "now", () => now);
  const { replay } = startDesk(at(0));
  replay.onPong(at(45_000)); // the clock is 45 s fast
  now = 100_000;
  assert.equal(replay.connected(at(100_000), true), null);
  now = 200_000;
  assert.notEqual(replay.connected(at(196_000), true), null);
  replay.disconnected();
});

test("a row has the time of its newest message, even if an older one is dated later", () => {
  const roster = new Roster();
  for (const [seq, createTime] of [
    [1, "20:00"],
    [2, "12:00"],
    [1, "20:00"],
  ]) {
    roster.onMessage({ conversation: "ann", seq, createTime, receiver: "desk" });
  }
  assert.equal(roster.summary("ann").lastTime, "12:00");
});
