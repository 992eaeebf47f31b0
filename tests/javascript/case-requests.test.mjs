import assert from "node:assert/strict";
import { test } from "node:test";

import { Refused, Unreachable } from "../../zmqchat/pages/client/rest.js";
import { CaseRequests } from "../../zmqchat/pages/desk/state/case-requests.js";
import { Changes } from "../../zmqchat/pages/net/changes.js";

const TARGET = { conversation: "ann", seen: null, seq: 1, version: 10 };
const outdated = () => new Refused("", "bad_argument", { version: 30 }, { reason: "case_changed" });

/** Each request fails with the next error, or else adds an entry at the time 20. */
function openRequests(errors) {
  const versions = [];
  const sendOnce = async ({ body, query }) => {
    versions.push((query ?? body).version);
    if (errors.length > 0) throw errors.shift();
    return { data: { entry: { createTime: new Date(20).toISOString() } } };
  };
  const changes = new Changes(sendOnce, () => {}, { now: () => 0, sleep: async () => {} });
  return { versions, requests: new CaseRequests({ changes }, {}, () => {}) };
}

test("a second press joins the first, and the next action builds on it", async () => {
  const { versions, requests } = openRequests([]);
  await Promise.all(["take", "take", "done"].map((act) => requests.send(TARGET, { act })));
  assert.deepEqual(versions, [10, 20]);
});

test("a label follows a newer version only if it has certainly not been applied", async () => {
  const first = openRequests([outdated()]);
  await first.requests.changeLabels("ann", { add: [1] }, 10);
  assert.deepEqual(first.versions, [10, 30]);

  const repeated = openRequests([new Unreachable("timeout"), outdated()]);
  await assert.rejects(repeated.requests.changeLabels("ann", { add: [1] }, 10), Refused);
  assert.deepEqual(repeated.versions, [10, 10]);
});

test("spam blocks a chat's customer and its undo unblocks, but neither does for e-mail", async () => {
  const sent = [];
  const send = async (route, { body }) => {
    sent.push([route.split("/").pop(), body?.act, body?.spam].join(" ").trim());
    return { data: {} };
  };
  const requests = new CaseRequests({ changes: { send } }, {}, () => {});
  for (const conversation of ["ann", "v-email-0123456789abcdef"]) {
    for (const act of ["done", "reopen"]) {
      await requests.send({ ...TARGET, conversation }, { act, spam: true });
    }
  }
  assert.deepEqual(sent, ["case block true", "case unblock true", "spam", "not-spam"]);
});
