import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { RefusalDetector } from "../../../zmqchat/pages/client/refusal-detector.js";
import { Unreachable } from "../../../zmqchat/pages/client/rest.js";

test("two hidden refusals do not reset each other", async (context) => {
  const server = createServer((_request, response) => {
    response.setHeader("Content-Type", "application/json");
    response.end(JSON.stringify({ code: 1 }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close());
  context.mock.timers.enable({ apis: ["Date"] });
  const node = `http://127.0.0.1:${server.address().port}`;
  const detector = new RefusalDetector({ withCredentials: (attempt) => attempt(node) });
  const fail = () => Promise.reject(new Unreachable("cut off", { isAmbiguous: true }));
  for (const expected of [Unreachable, Unreachable, Unreachable, { code: "proxy_refused" }]) {
    for (const item of ["a", "b"]) await assert.rejects(detector.send(item, fail), expected);
    context.mock.timers.tick(10_000);
  }
});
