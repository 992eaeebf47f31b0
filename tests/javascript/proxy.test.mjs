import assert from "node:assert/strict";
import { test } from "node:test";

import { checkResponse, ProxyRefused, Unreachable } from "../../zmqchat/pages/client/rest.js";
import { submitOrLookUp } from "../../zmqchat/pages/desk/letters/state/proxy-refusal.js";
import { Changes, OutcomeUnknown, refusedRepeats } from "../../zmqchat/pages/net/changes.js";

const REFUSED = { code: "proxy_refused" };

for (const [status, body, expected] of [
  [413, null, "ProxyRefused"],
  [401, { error: "unauthenticated" }, "ProxyRefused"],
  [401, { code: 0, error: "unauthenticated" }, "Refused"],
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

/** Each attempt fails with the next error, and each pause lasts 20 s. */
function send(repeat, ...errors) {
  let time = 0;
  const clock = { now: () => time, sleep: async () => (time += 20_000) };
  const sendOnce = async () => (errors.length > 0 ? Promise.reject(errors.shift()) : "done");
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

test("a missing route is a refusal only after a minute", async () => {
  const missing = (count) => Array(count).fill(new ProxyRefused("no", 404));
  assert.equal(await send("until-done", ...missing(3)), "done");
  await assert.rejects(send("until-done", ...missing(4)), REFUSED);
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

test("Undo stops a held letter whose content is refused", async () => {
  const change = { act: "undo", version: "a.3", sentAs: "a.2" };
  assert.equal((await submitLetter(change, { version: "a.2", state: "held" })).state, "draft");
  assert.equal((await submitLetter(change, { version: "a.2", state: "sent" })).state, "sent");
});
