import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { BadGateway, RateLimited, Refused, TimedOut } from "../../zmqchat/pages/client/rest.js";
import { BlockChecks } from "../../zmqchat/pages/customer/block-checks.js";
import { repeatStart } from "../../zmqchat/pages/customer/start-retries.js";

/** @returns a function that lets seconds pass, in as many steps */
function useClock({ mock }, random = 0.5) {
  mock.timers.enable({ apis: ["setTimeout", "Date"] });
  mock.method(Math, "random", () => random);
  return async (seconds, steps = seconds) => {
    await drainPromises();
    for (let step = 0; step < steps; step += 1) {
      mock.timers.tick((seconds * 1000) / steps);
      await drainPromises();
    }
  };
}

function block(error = new Refused("blocked", "disabled"), isVisible = () => false) {
  const times = [];
  const checks = new BlockChecks(async () => {
    times.push(Date.now() / 1000);
    throw error;
  }, isVisible);
  checks.start();
  return { checks, times };
}

test("checks of a block are quick at first, then rare, and end with it", async (context) => {
  const wait = useClock(context);
  const { checks, times } = block();
  await wait(16);
  assert.deepEqual(times, [4, 8, 12, 16]);
  await wait(3600, 360);
  assert.ok(times.length < 30);
  assert.equal(times.at(-1) - times.at(-2), 300);
  checks.stop();
  checks.checkNow();
  const count = times.length;
  await wait(600, 2);
  assert.equal(times.length, count);
});

test("a visible chat checks at least every 30 seconds, until it is hidden", async (context) => {
  const wait = useClock(context, 1);
  let isVisible = true;
  const { times } = block(undefined, () => isVisible);
  await wait(1800, 180);
  assert.equal(times.at(-1) - times.at(-2), 30);
  isVisible = false;
  await wait(600, 60);
  assert.equal(times.at(-1) - times.at(-2), 450);
});

test("a return to the page checks, but at most every two seconds", async (context) => {
  const wait = useClock(context);
  const { checks, times } = block();
  await wait(3600, 12);
  times.length = 0;
  for (let second = 0; second < 10; second += 1) {
    checks.checkNow();
    await wait(1);
  }
  assert.equal(times.length, 5);
});

test("only a block that has really ended is checked quickly again", async (context) => {
  const wait = useClock(context);
  const { checks, times } = block();
  await wait(3600, 12);
  for (const [freeSeconds, count] of [
    [1, 0],
    [10, 1],
  ]) {
    times.length = 0;
    checks.stop();
    await wait(freeSeconds);
    checks.start();
    await wait(5);
    assert.equal(times.length, count);
  }
});

test("a check waits for Retry-After, also on a return to the page", async (context) => {
  const wait = useClock(context, 0);
  const { checks, times } = block(new RateLimited("", 30));
  await wait(3);
  checks.checkNow();
  await wait(31);
  assert.deepEqual(times, [2, 34]);
});

function start(...errors) {
  const [times, states] = [[], []];
  const request = async () => {
    times.push(Date.now() / 1000);
    if (errors.length > 0) throw errors.shift();
    return "started";
  };
  return { times, states, result: repeatStart(request, BadGateway, (one) => states.push(one)) };
}

test("a start waits for Retry-After and a jitter, and shows no failure", async (context) => {
  const wait = useClock(context, 1);
  const { times, states, result } = start(new RateLimited("", 20), new RateLimited("", 0));
  await wait(23);
  assert.equal(await result, "started");
  assert.deepEqual(times, [0, 21, 23]);
  assert.ok(!states.includes("failed"));
});

test("a start shows an outage, and repeats nothing that may have taken effect", async (context) => {
  const wait = useClock(context, 1);
  const { states, result } = start(new BadGateway(), new RateLimited("", 1), new TimedOut());
  const rejected = assert.rejects(result, TimedOut);
  await wait(4);
  await rejected;
  assert.deepEqual(states, ["loading", "failed", "loading", "loaded"]);
});
