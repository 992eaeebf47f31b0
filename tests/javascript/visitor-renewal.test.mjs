import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { Credentials } from "../../zmqchat/pages/client/credentials.js";
import { Refused, Unreachable } from "../../zmqchat/pages/client/rest.js";
import {
  loadIdentity,
  storeIdentity,
  VisitorSignIn,
} from "../../zmqchat/pages/customer/visitor.js";

const DAY = 24 * 3600 * 1000;

function makeStorage() {
  const values = new Map();
  return {
    getItem: (key) => values.get(key) ?? null,
    setItem: (key, value) => values.set(key, value),
    removeItem: (key) => values.delete(key),
  };
}

const makeIdentity = (token) => ({
  token,
  user: "v-1",
  displayName: "Ann",
  expiresAt: Date.now() + 365 * DAY,
});

function openPage({ mock }, respond) {
  Object.assign(globalThis, {
    localStorage: makeStorage(),
    sessionStorage: makeStorage(),
    addEventListener() {},
  });
  mock.timers.enable({ apis: ["setTimeout", "Date"] });
  storeIdentity(makeIdentity("old"));
  const api = { renewIdentity: mock.fn(respond), visitorCookie: async () => null };
  const signIn = new VisitorSignIn(api, new Credentials(true), assert.fail);
  signIn.scheduleRenewal();
  const wait = async (days) => {
    mock.timers.tick(days * DAY);
    await drainPromises();
  };
  return { api, signIn, wait, requests: api.renewIdentity.mock };
}

test("an open page renews its visitor when due, also after an outage", async (context) => {
  const { wait, requests } = openPage(context, async () => makeIdentity("new"));
  requests.mockImplementationOnce(() => Promise.reject(new Unreachable("offline")));
  for (const [days, count] of [
    [29, 0],
    [2, 1],
    [1, 2],
    [29, 2],
    [2, 3],
  ]) {
    await wait(days);
    assert.equal(requests.callCount(), count);
  }
  assert.equal(loadIdentity().token, "new");
});

test("a refused renewal is not repeated", async (context) => {
  const { wait, requests } = openPage(context, () => Promise.reject(new Refused("forbidden", "")));
  await wait(31);
  await wait(31);
  assert.equal(requests.callCount(), 1);
});

const makeStranger = () => ({ ...makeIdentity("other"), user: "v-2" });

for (const [cause, respond] of [
  ["a block", () => Promise.reject(new Refused("blocked", "disabled"))],
  ["a removed token", () => Promise.reject(new Refused("got neither", "bad_argument"))],
  ["another user's identity", async () => makeStranger()],
]) {
  test(`after ${cause}, a renewal stores nothing and is repeated`, async (context) => {
    const { wait, requests } = openPage(context, async () => makeIdentity("new"));
    requests.mockImplementationOnce(respond);
    await wait(31);
    assert.equal(loadIdentity().token, "old");
    await wait(1);
    assert.equal(loadIdentity().token, "new");
  });
}

test("a rename that returns another user stores nothing", async (context) => {
  const { api, signIn } = openPage(context, assert.fail);
  api.changes = { send: async () => ({ data: makeStranger() }) };
  await assert.rejects(signIn.rename("Bea"), { code: "proxy_refused" });
  assert.deepEqual([loadIdentity().token, signIn.current.token], ["old", "old"]);
});

test("a late renewal does not bring a forgotten visitor back", async (context) => {
  let respond;
  const response = new Promise((resolve) => {
    respond = resolve;
  });
  const { signIn, wait } = openPage(context, () => response);
  await wait(31);
  await signIn.forget();
  respond(makeIdentity("new"));
  await drainPromises();
  assert.equal(loadIdentity(), null);
});
