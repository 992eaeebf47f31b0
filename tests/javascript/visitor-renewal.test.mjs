import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { Credentials } from "../../zmqchat/pages/client/credentials.js";
import { Refused, Unreachable } from "../../zmqchat/pages/client/rest.js";
import { SafeStorage } from "../../zmqchat/pages/client/safe-storage.js";
import { BrowserCustomer } from "../../zmqchat/pages/customer/browser-customer.js";
import { openMarks } from "../../zmqchat/pages/customer/mark.js";
import { VisitorSignIn } from "../../zmqchat/pages/customer/visitor.js";

const DAY = 24 * 3600 * 1000;

let customer;

const makeIdentity = (token) => ({
  token,
  user: "v-1",
  displayName: "Ann",
  expiresAt: Date.now() + 365 * DAY,
});

function openPage({ mock }, respond) {
  customer = new BrowserCustomer({
    browser: new SafeStorage(() => null),
    tab: new SafeStorage(() => null),
    marks: openMarks({ cookie: "" }, "", "chat.example", []),
    getPlace: () => ({ site: "" }),
  });
  mock.timers.enable({ apis: ["setTimeout", "Date"] });
  customer.store(makeIdentity("old"));
  const api = { renewIdentity: mock.fn(respond) };
  const credentials = new Credentials(true);
  const signIn = new VisitorSignIn({ api, credentials, customer, requestCookie: async () => null });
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
  assert.equal(customer.current.token, "new");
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
    assert.equal(customer.current.token, "old");
    await wait(1);
    assert.equal(customer.current.token, "new");
  });
}

test("a rename that returns another user stores nothing", async (context) => {
  const { api, signIn } = openPage(context, assert.fail);
  api.changes = { send: async () => ({ data: makeStranger() }) };
  await assert.rejects(signIn.rename("Bea"), { code: "proxy_refused" });
  assert.deepEqual([customer.current.token, signIn.current.token], ["old", "old"]);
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
  assert.equal(customer.current, null);
});
