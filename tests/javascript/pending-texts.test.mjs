import assert from "node:assert/strict";
import { test } from "node:test";

import { Refused } from "../../zmqchat/pages/client/rest.js";
import { SafeStorage } from "../../zmqchat/pages/client/safe-storage.js";
import { PendingTexts, PendingTextStorage } from "../../zmqchat/pages/compose/pending-texts.js";

const make = (kind, clientId = "1") => ({
  kind,
  conversation: "ida",
  message: { clientId, msg: "Hi" },
});

function openTab(storage = new SafeStorage(() => null), user = "anna") {
  const requests = [];
  const send = (text, signal) =>
    new Promise((resolve, reject) => requests.push({ text, signal, resolve, reject }));
  return {
    storage,
    requests,
    texts: new PendingTexts(new PendingTextStorage(user, storage), send),
  };
}

for (const [kind, code, expected] of [
  ["note", null, []],
  ["note", "not_found", ["returned"]],
  ["note", "erased", []],
  ["note", "unauthenticated", ["pending"]],
  ["schedule", null, []],
  ["schedule", "too_many_scheduled", ["returned"]],
  ["cancel", null, ["returned"]],
  ["cancel", "delivered", []],
]) {
  test(`after a reload, a ${kind} that ends with ${code ?? "success"} leaves [${expected}]`, async () => {
    const closed = openTab();
    closed.texts.submit(make(kind));
    const { texts, requests } = openTab(closed.storage);
    const resumed = texts.resume();
    if (code) requests[0].reject(new Refused("no", code));
    else requests[0].resolve({});
    await resumed;
    const states = texts.all.map(({ isReturned }) => (isReturned ? "returned" : "pending"));
    assert.deepEqual(states, expected);
  });
}

test("only the author's unfinished texts are resumed, once and in order", () => {
  const { texts, storage } = openTab();
  texts.submit(make("note", "2"));
  texts.submit(make("note", "1"));
  texts.keep(make("note", "3"));
  storage.set(`${texts.stored.prefix}4`, "{");
  const anna = openTab(storage);
  const ann = openTab(storage, "ann");
  for (const tab of [anna, anna, ann]) tab.texts.resume();
  assert.deepEqual(
    anna.requests.map(({ text }) => text),
    [make("note", "1"), make("note", "2")],
  );
  assert.deepEqual(ann.requests, []);
});

test("cancelling in another tab stops the scheduling, whose response keeps the text", async () => {
  const { texts, requests, storage } = openTab();
  const scheduling = texts.submit(make("schedule"));
  openTab(storage).texts.submit(make("cancel"));
  texts.onChanged();
  assert.ok(requests[0].signal.aborted);
  requests[0].resolve({});
  assert.deepEqual(await scheduling, {});
  assert.deepEqual(texts.all, [make("cancel")]);
});

test("a late response does not bring back an erased text", async () => {
  const { texts, requests } = openTab();
  const cancelling = texts.submit(make("cancel"));
  texts.forget("ida");
  requests[0].resolve({});
  await cancelling;
  assert.deepEqual(texts.stored.all, []);
});

test("a text waits while the page's XSRF token is outdated", async () => {
  const { texts, requests } = openTab();
  const sending = texts.submit(make("note"));
  requests[0].reject(new Refused("no", "forbidden", null, { reason: "invalid_xsrf" }));
  await sending;
  assert.deepEqual(texts.all, [make("note")]);
});

test("a returned text goes if a later load finds it on the node", async () => {
  const { texts } = openTab();
  texts.keep(make("schedule", "1"));
  texts.keep(make("schedule", "2"));
  await texts.reconcile(async () => {
    texts.keep(make("cancel", "3"));
    return [{ clientId: "1" }, { clientId: "3" }];
  });
  assert.deepEqual(
    texts.all.map(({ message }) => message.clientId),
    ["2", "3"],
  );
});

test("a stored note is done although its repeat is refused", async () => {
  const { texts, requests } = openTab();
  const outcome = texts.submit(make("note"));
  requests[0].reject(new Refused("hidden", "not_found", { stored: true }));
  assert.ok((await outcome).response);
  assert.deepEqual(texts.all, []);
});
