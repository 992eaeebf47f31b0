/** The parts that the client shares with the pages notify their owners, and start the next step. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { CoalescedLoad } from "../../../zmqchat/pages/client/coalesced-load.js";
import { postFile } from "../../../zmqchat/pages/client/files.js";
import { OpenConversation } from "../../../zmqchat/pages/client/open-conversation.js";
import { Outbox } from "../../../zmqchat/pages/client/outbox.js";
import { ReadMarks } from "../../../zmqchat/pages/client/read-marks.js";
import { Refused, TimedOut, Unreachable, sendOnce } from "../../../zmqchat/pages/client/rest.js";
import { Verdicts } from "../../../zmqchat/pages/client/verdicts.js";

/** Stop the clock, and return a function that advances it. */
function stopClock(context) {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  return async (durationMs = 0) => {
    await drainPromises();
    context.mock.timers.tick(durationMs);
    await drainPromises();
  };
}

/** A function whose calls stay pending in `calls` until the test settles them. */
function pendingCalls(calls) {
  return (...args) => new Promise((resolve, reject) => calls.push({ args, resolve, reject }));
}

/** `shown` is what a page has drawn, so a missing notification fails a test. */
function openOutbox(context) {
  const page = { wait: stopClock(context), uploads: [], sent: [], saved: [], shown: [] };
  page.outbox = new Outbox({
    user: "ann",
    api: { upload: pendingCalls(page.uploads) },
    storage: { put() {}, remove() {}, all: () => page.saved },
    send: ({ data }) => page.sent.push(data.file ?? data.msg) > 0,
    onChanged: () => {
      page.shown = (page.outbox?.messagesIn("ann") ?? []).map(({ clientId, state, isOverdue }) => {
        return isOverdue ? "overdue" : `${state} ${page.outbox.getUpload(clientId).fraction}`;
      });
    },
  });
  page.addFile = async () => {
    const clientId = page.outbox.add({ conversation: "ann", file: { id: "" } }, new Blob(["a"]));
    await page.wait();
    return clientId;
  };
  return page;
}

test("a file's progress is shown, and its message is sent after the upload", async (context) => {
  const page = openOutbox(context);
  await page.addFile();
  page.uploads[0].args[1].onProgress(0.5);
  await page.wait(250);
  assert.deepEqual([page.shown, page.sent], [["uploading 0.5"], []]);
  page.uploads[0].resolve({ id: "f1" });
  await page.wait();
  assert.deepEqual([page.shown, page.sent], [["sending 0.5"], ["f1"]]);
});

test("a reconnect repeats a failed upload without its delay", async (context) => {
  context.mock.method(Math, "random", () => 0.9);
  const page = openOutbox(context);
  await page.addFile();
  page.uploads[0].reject(new Unreachable("down"));
  await page.wait();
  assert.deepEqual([page.shown, page.uploads.length], [["waiting 0"], 1]);
  page.outbox.connected();
  await page.wait();
  page.uploads[1].args[1].onProgress(0.5);
  assert.deepEqual(page.shown, ["uploading 0.5"]);
});

test("a refused upload is repeated on request, and aborted when it is dropped", async (context) => {
  const page = openOutbox(context);
  const clientId = await page.addFile();
  page.uploads[0].reject(new Refused("no", "forbidden"));
  await page.wait(60_000);
  assert.deepEqual([page.shown, page.uploads.length], [["refused 0"], 1]);
  page.outbox.retry(clientId);
  await page.wait();
  assert.deepEqual(page.shown, ["uploading 0"]);
  const { signal } = page.uploads[1].args[1];
  page.outbox.drop(await page.addFile());
  assert.equal(signal.aborted, false);
  page.outbox.drop(clientId);
  assert.deepEqual([signal.aborted, page.shown], [true, []]);
});

test("a message is shown as overdue only after ten seconds", async (context) => {
  const page = openOutbox(context);
  page.outbox.add({ conversation: "ann", msg: "one", file: null });
  page.outbox.disconnected();
  await page.wait(9999);
  assert.deepEqual(page.shown, ["waiting 0"]);
  await page.wait(1);
  assert.deepEqual(page.shown, ["overdue"]);
});

test("a refused message of a closed tab is shown after a reconnect", (context) => {
  const page = openOutbox(context);
  page.saved.push({ clientId: "c", conversation: "ann", file: null, refusal: "no", writtenAt: 1 });
  page.outbox.connected();
  assert.deepEqual([page.shown, page.sent], [["refused 0"], []]);
});

const message = (seq) => ({ conversation: "ann", seq, msg: `${seq}` });

/** A conversation whose first request for the history is pending. */
function openConversation(context, startSeq = 0) {
  const page = { wait: stopClock(context), loads: [], markLoads: [], pages: [], changes: 0 };
  const api = { history: pendingCalls(page.loads), getReadState: pendingCalls(page.markLoads) };
  page.marks = new ReadMarks({ api, desk: "desk", isDeskSide: false, onChanged() {} });
  page.isOnline = true;
  const listeners = {
    send: () => page.isOnline,
    onPage: (messages) => page.pages.push(messages.map(({ seq }) => seq)),
    onChanged: () => page.changes++,
    onUnreachable() {},
  };
  page.open = new OpenConversation("ann", { api, readMarks: page.marks, ...listeners }, startSeq);
  page.respond = (...seqs) => {
    page.loads.shift().resolve({ messages: seqs.map(message), hasMore: seqs[0] > 1 });
    return page.wait();
  };
  return page;
}

test("a lower read mark counts only once the node confirms it", async (context) => {
  const { marks, markLoads, wait } = openConversation(context);
  const load = async (customerReadSeq) => {
    await wait();
    markLoads.shift().resolve({ lastSeq: 5, customerReadSeq, deskReadSeq: 5 });
    await wait();
    return marks.customerReadSeq;
  };
  const report = (seq) => marks.onRead({ conversation: "ann", seq, reader: "ann" });
  marks.open("ann");
  assert.equal(await load(4), 4);
  report(3); // a late event
  assert.equal(marks.customerReadSeq, 4);
  assert.equal(await load(4), 4);
  report(1);
  assert.equal(await load(1), 1);
  marks.refresh();
  await wait();
  report(5); // it overtakes the response
  assert.equal(await load(1), 5);
});

for (const [complete, loads] of [
  [true, 0],
  [false, 1],
]) {
  test(`a RESUME with complete: ${complete} causes ${loads} loads`, async (context) => {
    const page = openConversation(context);
    await page.respond(1);
    page.open.connected();
    const result = { upTo: 1, complete, customerRead: 1, deskRead: 0 };
    page.open.onResumed({ ...result, conversation: "bob" });
    assert.equal(page.changes, 0);
    page.open.onResumed({ ...result, conversation: "ann" });
    assert.deepEqual([page.changes, page.marks.customerReadSeq], [1, 1]);
    await page.wait(60_000);
    assert.deepEqual([page.loads.length, page.markLoads.length], [loads, 0]);
  });
}

test("a RESUME without read marks loads them", async (context) => {
  const page = openConversation(context);
  await page.respond(1);
  page.open.connected();
  page.open.onResumed({ conversation: "ann", upTo: 1, complete: true });
  assert.equal(page.markLoads.length, 1);
});

test("a RESUME that is unanswered, or cannot be sent, is replaced by loads", async (context) => {
  const page = openConversation(context);
  await page.respond(1);
  page.open.connected();
  await page.wait(9999);
  assert.equal(page.loads.length, 0);
  await page.wait(1);
  assert.deepEqual([page.loads.length, page.markLoads.length], [1, 1]);
  await page.respond(1);
  page.isOnline = false;
  page.open.connected();
  assert.equal(page.loads.length, 1);
});

test("a live message is shown only in its own conversation", async (context) => {
  const page = openConversation(context);
  await page.respond(1);
  page.open.merge({ ...message(2), conversation: "bob" });
  assert.equal(page.changes, 0);
  page.open.merge(message(2));
  assert.deepEqual([page.changes, page.loads.length], [1, 0]);
});

test("the pages around a message, a quote and each failure are reported", async (context) => {
  const page = openConversation(context, 5);
  page.loads.pop().resolve({ messages: [message(6)], hasMore: false });
  await page.respond(5);
  assert.deepEqual(page.pages, [[5, 6]]);
  page.open.findQuoted(2);
  page.loads.pop().resolve({ messages: [message(2)] });
  await page.wait();
  assert.deepEqual([page.pages.at(-1), page.changes], [[2], 0]);
  page.open.loadOlder();
  for (const load of page.loads) load.reject(new Unreachable("down")); // older and newer
  await page.wait();
  assert.equal(page.changes, 2);
});

test("a load that hangs passes its turn on", async (context) => {
  const wait = stopClock(context);
  const calls = [];
  for (let count = 0; count < 2; count += 1) new CoalescedLoad(pendingCalls(calls)).request();
  for (const call of calls.splice(0)) call.reject(new TimedOut("slow"));
  await wait(2000);
  await wait(14_999);
  assert.equal(calls.length, 1);
  await wait(1);
  assert.equal(calls.length, 2);
});

test("questions about a socket end with the doubt", async (context) => {
  const wait = stopClock(context);
  const calls = [];
  const doubt = new AbortController();
  const verdicts = new Verdicts({ inOrder: () => ["http://n1.test"] });
  verdicts.seek({ lateMs: 1000, signal: doubt.signal, ask: pendingCalls(calls) });
  await wait(200);
  doubt.abort();
  await wait(200);
  assert.equal(calls.length, 2);
});

test("a caller's signal aborts its request", async (context) => {
  stopClock(context);
  const calls = [];
  context.mock.method(globalThis, "fetch", pendingCalls(calls));
  const caller = new AbortController();
  const request = sendOnce("http://n1.test", { path: "/", signal: caller.signal }, { headers: {} });
  const { signal } = calls[0].args[1];
  assert.equal(signal.aborted, false);
  caller.abort();
  assert.equal(signal.aborted, true);
  await assert.rejects(request, TimedOut);
});

/** Start an upload. Node.js has no XMLHttpRequest, so the test fires its events. */
function startUpload(context) {
  const upload = { wait: stopClock(context), caller: new AbortController(), fractions: [] };
  globalThis.XMLHttpRequest = class extends EventTarget {
    upload = new EventTarget();
    open() {}
    setRequestHeader() {}
    getAllResponseHeaders = () => "";
    send() {
      upload.request = this;
    }
    abort() {
      upload.isAborted = true;
      this.end("abort");
    }
    end(type) {
      for (const name of [type, "loadend"]) this.dispatchEvent(new Event(name));
    }
  };
  context.after(() => delete globalThis.XMLHttpRequest);
  const onProgress = (fraction) => upload.fractions.push(fraction);
  const options = { onProgress, signal: upload.caller.signal };
  const record = (outcome) => Object.assign(upload, { outcome });
  postFile(new URL("http://n1.test"), {}, { file: { name: "a" } }, options).then(record, record);
  return upload;
}

test("an upload that makes progress is not aborted", async (context) => {
  const upload = startUpload(context);
  const { request, wait } = upload;
  await wait(20_000);
  request.upload.dispatchEvent(Object.assign(new Event("progress"), { loaded: 1, total: 4 }));
  await wait(20_000);
  Object.assign(request, { status: 200, response: { code: 1, data: "stored" } }).end("load");
  await wait(60_000);
  assert.deepEqual([upload.fractions, upload.outcome], [[0.25], "stored"]);
  assert.equal(upload.isAborted, undefined);
});

const ENDS_OF_UPLOADS = {
  "an error": ({ request }) => request.end("error"),
  "a timeout": ({ request }) => request.end("timeout"),
  "its caller's signal": ({ caller }) => caller.abort(),
  "a stall": ({ wait }) => wait(30_000),
};
for (const [cause, end] of Object.entries(ENDS_OF_UPLOADS)) {
  test(`an upload fails after ${cause}`, async (context) => {
    const upload = startUpload(context);
    await end(upload);
    await upload.wait();
    assert.ok(upload.outcome instanceof Unreachable);
  });
}
