import assert from "node:assert/strict";
import { test } from "node:test";

import {
  BadGateway,
  checkResponse,
  NoRoute,
  ProxyRefused,
  Unreachable,
} from "../../zmqchat/pages/client/rest.js";
import { submitOrLookUp } from "../../zmqchat/pages/desk/letters/state/proxy-refusal.js";
import { Changes, OutcomeUnknown, refusedRepeats } from "../../zmqchat/pages/net/changes.js";

const REFUSED = { code: "proxy_refused" };

for (const [status, body, expected] of [
  [413, null, "ProxyRefused"],
  [401, { error: "unauthenticated" }, "ProxyRefused"],
  [401, { code: 0, error: "unauthenticated", tokenEnd: "" }, "Refused"],
  [404, null, "NoRoute"],
  [404, { code: 404, message: "no route" }, "NoRoute"],
  [404, { code: 0, error: "not_found" }, "Refused"],
  [200, null, "Unreachable"],
  [408, null, "Unreachable"],
  [429, null, "RateLimited"],
  [500, null, "ServerError"],
  [503, { message: "down" }, "BadGateway"],
  [503, { code: 0 }, "Unreachable"],
]) {
  test(`${status} with ${JSON.stringify(body)} is ${expected}`, () => {
    const classify = () => checkResponse("node", status, body, new Map());
    assert.throws(classify, (error) => error.constructor.name === expected);
  });
}

/** Each request fails with the next error, unless that is null. Each pause lasts 20 s. */
function send(repeat, ...errors) {
  let time = 0;
  const clock = { now: () => time, sleep: async () => (time += 20_000) };
  const sendOnce = async () => {
    const error = errors.shift();
    return error ? Promise.reject(error) : "done";
  };
  return new Changes(sendOnce, () => {}, clock).send("/", { repeat });
}

test("a refusal ends a change, and proves nothing about an earlier attempt", async () => {
  const [lost, refused] = [new Unreachable("timeout"), new ProxyRefused("no", 403)];
  for (const repeat of ["never", "safe", "until-done"]) {
    await assert.rejects(send(repeat, refused), REFUSED);
  }
  await assert.rejects(send("safe", lost, refused), OutcomeUnknown);
  await assert.rejects(send("until-done", lost, refused), (error) => refusedRepeats.has(error));
});

for (const error of [new NoRoute("node"), new BadGateway("status 503")]) {
  test(`only a text outlasts a long outage with ${error.constructor.name}`, async () => {
    const outage = Array(100).fill(error);
    assert.equal(await send("until-done", ...outage), "done");
    assert.equal(await send("safe", error, error), "done");
    await assert.rejects(send("safe", ...outage), OutcomeUnknown);
  });
}

test("a change without a route is known not to have happened", async () => {
  await assert.rejects(send("never", new NoRoute("node")), NoRoute);
});

test("a missing route is a refusal only if the node keeps responding to other requests", async () => {
  const missing = new NoRoute("node");
  const whileUp = (count) => Array(count).fill([missing, null]).flat();
  await assert.rejects(send("until-done", ...whileUp(4)), REFUSED);
  assert.equal(await send("until-done", ...whileUp(3), missing, missing, ...whileUp(3)), "done");
});

/** The proxy refuses every request with the letter's content. */
function submitLetter(change, record) {
  const submit = async ({ options }) => {
    if (options) throw new ProxyRefused("no", 403).toRefusal();
    return { ...record, state: "draft" };
  };
  return submitOrLookUp({ ...change, options: {} }, submit, async () => record);
}

test("a Send is refused only if the node does not have it", async () => {
  const change = { act: "send", version: "a.2" };
  assert.equal((await submitLetter(change, { version: "a.2", state: "held" })).state, "held");
  await assert.rejects(submitLetter(change, { version: "a.1", state: "draft" }), REFUSED);
  await assert.rejects(submitLetter(change, null), REFUSED);
});

test("an outage after a refusal leaves a Send unknown", async () => {
  const submit = () => Promise.reject(new ProxyRefused("no", 403).toRefusal());
  const find = async () => checkResponse("node", 404, null, new Map());
  await assert.rejects(submitOrLookUp({ act: "send", version: "a.2" }, submit, find), NoRoute);
});

test("Undo stops a held letter whose content is refused", async () => {
  const change = { act: "undo", version: "a.3", sentAs: "a.2" };
  assert.equal((await submitLetter(change, { version: "a.2", state: "held" })).state, "draft");
  assert.equal((await submitLetter(change, { version: "a.2", state: "sent" })).state, "sent");
});
