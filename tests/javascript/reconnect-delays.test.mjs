import assert from "node:assert/strict";
import { test } from "node:test";

import { ReconnectDelays } from "../../zmqchat/pages/client/reconnect-delays.js";

/** An outage on a stopped clock, in which every random number is 0.5. */
function startOutage(context) {
  const clock = { nowMs: 100_000 };
  context.mock.method(Math, "random", () => 0.5);
  context.mock.method(performance, "now", () => clock.nowMs);
  const delays = new ReconnectDelays();
  const fail = (count, urgency, isOverloaded = false) =>
    Array.from({ length: count }, () => Math.round(delays.next(urgency, isOverloaded)));
  return { clock, delays, fail };
}

for (const [urgency, isOverloaded, expected] of [
  ["watched", false, [250, 500, 1000, 1900, 1900]],
  ["watched", true, [250, 500, 1000, 2000, 4000]],
  ["unwatched", false, [250, 500, 1000, 2000, 4000]],
  ["idle", false, [3000, 500, 1000, 2000, 4000]],
]) {
  test(`delays of a page that is ${urgency}; node overloaded: ${isOverloaded}`, (context) => {
    assert.deepEqual(startOutage(context).fail(5, urgency, isOverloaded), expected);
  });
}

test("a watched page hurries for the first minute of each outage", (context) => {
  const { clock, delays, fail } = startOutage(context);
  fail(3, "watched");
  clock.nowMs += 59_999;
  assert.deepEqual(fail(1, "watched"), [1900]);
  clock.nowMs += 1;
  assert.deepEqual(fail(2, "watched"), [2000, 4000]);
  delays.reset();
  assert.deepEqual(fail(4, "watched"), [250, 500, 1000, 1900]);
});

test("only an overloaded attempt backs off, not the lost connection", (context) => {
  const { delays, fail } = startOutage(context);
  const states = [true, true, false].map((isOverloaded) => {
    fail(1, "watched", isOverloaded);
    return delays.isBackingOff;
  });
  assert.deepEqual(states, [false, true, false]);
});
