import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";

import { download, upload } from "../../zmqchat/pages/client/files.js";
import { Refused, Unreachable } from "../../zmqchat/pages/client/rest.js";

const AUTH = { credentials: "omit", headers: { Authorization: "Bearer token" } };
const REFUSAL = { code: 0, error: "not_found", msg: "no such file" };
const STORED = { code: 1, data: { id: "f1" } };
const PAYLOAD = {
  conversation: "shop:42",
  uploader: "ann",
  file: new File(["tent"], "图.txt"),
  type: "text/plain",
};

async function serve(context, handle) {
  const server = createServer(handle).listen(0, "127.0.0.1");
  context.after(() => server.close().closeAllConnections());
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

/** Hold the module's timers, which all last 10 s or more. Return the pending actions by delay. */
function holdTimers(context) {
  const pending = new Map();
  const { setTimeout: start, clearTimeout: stop } = globalThis;
  context.mock.method(globalThis, "setTimeout", (action, delayMs, ...rest) => {
    if (![10_000, 30_000, 120_000].includes(delayMs)) return start(action, delayMs, ...rest);
    pending.set(delayMs, action);
    return delayMs;
  });
  context.mock.method(globalThis, "clearTimeout", (timer) => pending.delete(timer) || stop(timer));
  return pending;
}

test("a download returns the file, or throws the node's refusal", async (context) => {
  const node = await serve(context, ({ url, headers }, response) => {
    if (url === "/file") response.end(headers.authorization);
    else response.writeHead(404).end(JSON.stringify(REFUSAL));
  });
  const timers = holdTimers(context);
  assert.equal(await (await download(node, AUTH, "/file")).text(), "Bearer token");
  await assert.rejects(download(node, AUTH, "/other"), Refused);
  assert.equal(timers.size, 0);
});

test("a node that drops a download is unreachable", async (context) => {
  const node = await serve(context, ({ socket }) => socket.destroy());
  await assert.rejects(download(node, AUTH, "/file"), Unreachable);
});

test("a node that sends no headers in time is unreachable", async (context) => {
  const node = await serve(context, () => timers.get(10_000)());
  const timers = holdTimers(context);
  await assert.rejects(download(node, AUTH, "/file"), Unreachable);
});

test("a download's body has a longer timeout than its headers", async (context) => {
  const node = await serve(context, (_, response) => response.write("half"));
  const timers = holdTimers(context);
  const { blob } = Response.prototype;
  context.mock.method(Response.prototype, "blob", function () {
    assert.deepEqual([...timers.keys()], [120_000]);
    const reading = blob.call(this);
    timers.get(120_000)();
    return reading;
  });
  await assert.rejects(download(node, AUTH, "/file"), Unreachable);
});

test("without XMLHttpRequest, a file is uploaded with fetch", async (context) => {
  let seen;
  const node = await serve(context, async (request, response) => {
    seen = [request.url, request.headers["x-file-name"], await text(request)];
    response.end(JSON.stringify(STORED));
  });
  const { signal } = new AbortController();
  assert.deepEqual(await upload(node, AUTH, PAYLOAD, { signal }), STORED.data);
  assert.deepEqual(seen, ["/api/files/shop%3A42?user=ann", "%E5%9B%BE.txt", "tent"]);
});

/** Start an upload through a stand-in for XMLHttpRequest, which Node.js lacks. */
function startUpload(context) {
  let request;
  globalThis.XMLHttpRequest = class extends EventTarget {
    upload = new EventTarget();
    open() {}
    setRequestHeader() {}
    getAllResponseHeaders = () => "content-type: application/json\r\n";
    send = () => {
      request = this;
    };
    abort = () => this.end("abort");
    end(type, fields) {
      Object.assign(this, fields);
      for (const one of [type, "loadend"]) this.dispatchEvent(new Event(one));
    }
  };
  context.after(() => delete globalThis.XMLHttpRequest);
  const timers = holdTimers(context);
  const controller = new AbortController();
  const fractions = [];
  const options = { signal: controller.signal, onProgress: (one) => fractions.push(one) };
  const result = upload("http://node.test", AUTH, PAYLOAD, options);
  return { request, result, timers, controller, fractions };
}

test("an upload reports its progress, which restarts its timer", async (context) => {
  const { request, result, timers, fractions } = startUpload(context);
  for (const total of [0, 4]) {
    timers.clear();
    request.upload.dispatchEvent(Object.assign(new Event("progress"), { loaded: 1, total }));
    assert.equal(timers.size, 1);
  }
  request.end("load", { status: 200, response: STORED });
  assert.deepEqual([await result, fractions, timers.size], [STORED.data, [0, 0.25], 0]);
});

for (const [cause, end, expected] of [
  ["a refusal", ({ request }) => request.end("load", { status: 404, response: REFUSAL }), Refused],
  ["a network error", ({ request }) => request.end("error"), Unreachable],
  ["a stall", ({ timers }) => timers.get(30_000)(), Unreachable],
  ["its signal", ({ controller }) => controller.abort(), Unreachable],
]) {
  test(`${cause} ends an upload`, async (context) => {
    const started = startUpload(context);
    end(started);
    await assert.rejects(started.result, expected);
  });
}
