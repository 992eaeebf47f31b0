import assert from "node:assert/strict";
import { test } from "node:test";

import { setServerTime } from "../../zmqchat/pages/client/clock.js";
import { Refused, Unreachable } from "../../zmqchat/pages/client/rest.js";
import { schedule } from "../../zmqchat/pages/desk/writing/schedule-requests.js";
import { Changes } from "../../zmqchat/pages/net/changes.js";

const DUE = 3_600_000;

for (const [name, startTime, failure, attempts] of [
  ["is overdue after a reload", DUE, null, 0],
  ["becomes overdue between attempts", 0, new Unreachable("timeout"), 1],
  ["is refused", 0, new Refused("hidden", "forbidden"), 1],
]) {
  for (const state of ["scheduled", "delivered", "missing"]) {
    test(`a ${state} message whose request ${name} is only looked up`, async () => {
      setServerTime(startTime);
      const message = { clientId: "1", msg: "Hi", deliverAt: DUE };
      let sent = 0;
      const sendOnce = async ({ body }) => {
        if (body.act !== "cancel") {
          assert.ok(++sent <= attempts);
          throw failure;
        }
        assert.ok(body.final);
        assert.notEqual(state, "scheduled");
        if (state === "delivered") throw new Refused("too late", "delivered");
      };
      const clock = { now: () => 0, sleep: async () => setServerTime(DUE) };
      const api = {
        changes: new Changes(sendOnce, () => {}, clock),
        get: async () => ({ data: state === "scheduled" ? [message] : [] }),
      };
      const result = schedule(api, message, new AbortController().signal);
      if (state === "missing") await assert.rejects(result, Refused);
      else assert.ok(await result);
      assert.equal(sent, attempts);
    });
  }
}
