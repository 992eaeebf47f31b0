import assert from "node:assert/strict";
import { test } from "node:test";

import { UnsentMessages } from "../../zmqchat/pages/client/unsent.js";

function openOutbox(context) {
  context.mock.method(globalThis, "setTimeout", () => 0);
  const sent = [];
  const storage = { put() {}, remove() {}, all: () => [] };
  const unsent = new UnsentMessages(
    storage,
    ({ data }) => sent.push(data.msg) > 0,
    () => {},
  );
  const write = (msg, conversation = "ann") => unsent.add({ conversation, msg, file: null });
  const runLastTimer = () => setTimeout.mock.calls.at(-1).arguments[0]();
  return { unsent, sent, write, runLastTimer };
}

test("no message overtakes one that waits for its retry", async (context) => {
  const { unsent, sent, write, runLastTimer } = openOutbox(context);
  const clientId = write("one");
  write("two");
  unsent.handleError({ clientId, code: "busy", retryable: true });
  runLastTimer();
  assert.deepEqual(sent, ["one", "one"]);
  await unsent.remove(clientId, 1);
  assert.deepEqual(sent, ["one", "one", "two"]);
});

test("neither a refused message nor another conversation delays a message", (context) => {
  const { unsent, sent, write } = openOutbox(context);
  const clientId = write("one");
  write("two");
  write("for Bob", "bob");
  unsent.handleError({ clientId, code: "forbidden", retryable: false });
  assert.deepEqual(sent, ["one", "for Bob", "two"]);
});

test("another tab's message counts as unsent, so that its draft is not offered again", () => {
  const saved = [];
  const ignore = () => {};
  const unsent = new UnsentMessages({ all: () => saved }, ignore, ignore);
  saved.push({ clientId: "elsewhere" });
  assert.deepEqual([unsent.has("elsewhere"), unsent.has("lost")], [true, false]);
});

test("discarding several messages sends none of them", async (context) => {
  const { unsent, sent, write } = openOutbox(context);
  const clientIds = [write("one"), write("two")];
  await clientIds.map((clientId) => unsent.remove(clientId));
  assert.deepEqual(sent, ["one"]);
});

test("a message is repeated on an open socket until it is acknowledged", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const wait = (seconds) => {
    for (let second = 0; second < seconds; second++) context.mock.timers.tick(1000);
  };
  const sent = [];
  const unsent = new UnsentMessages(
    { put() {}, remove() {}, all: () => [] },
    ({ data }) => sent.push(data.clientId) > 0,
    () => {},
  );
  const clientId = unsent.add({ conversation: "ann", msg: "one", file: null });
  wait(9);
  assert.deepEqual(sent, [clientId]);
  wait(9);
  assert.deepEqual(sent, [clientId, clientId]);
  await unsent.remove(clientId, 1);
  wait(60);
  assert.deepEqual(sent, [clientId, clientId]);
});

function writeBehindUpload(context) {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const sent = [];
  const unsent = new UnsentMessages(
    { put() {}, remove() {}, all: () => [] },
    ({ data }) => sent.push(data.msg) > 0,
    () => {},
  );
  const photo = unsent.add({ conversation: "ann", msg: "photo", file: { id: "" } });
  const text = unsent.add({ conversation: "ann", msg: "text", file: null });
  return { unsent, sent, photo, text };
}

test("a text follows an earlier upload, which delays no other conversation", async (context) => {
  const { unsent, sent, photo } = writeBehindUpload(context);
  unsent.add({ conversation: "bob", msg: "for Bob", file: null });
  unsent.markUploadFailed(photo);
  unsent.markUploaded(photo, { id: "file" });
  await unsent.remove(photo, 1);
  assert.deepEqual(sent, ["for Bob", "photo", "text"]);
});

test("a text waits 15 s for an upload, also over a reconnect, without a warning", (context) => {
  const { unsent, sent, text } = writeBehindUpload(context);
  context.mock.timers.tick(14_999);
  unsent.connected();
  assert.deepEqual([sent, unsent.get(text).isOverdue], [[], false]);
  context.mock.timers.tick(1);
  assert.deepEqual(sent, ["text"]);
});

for (const end of ["markRefused", "remove"]) {
  test(`a text does not wait for an upload after ${end}`, async (context) => {
    const { unsent, sent, photo } = writeBehindUpload(context);
    await unsent[end](photo);
    assert.deepEqual(sent, ["text"]);
  });
}
