import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { RowSelection } from "../../zmqchat/pages/desk/lists/row-selection.js";
import { sortWaits } from "../../zmqchat/pages/desk/state/queue-order.js";
import { isUnanswered } from "../../zmqchat/pages/desk/state/queue.js";
import { Roster, UNCONFIRMED } from "../../zmqchat/pages/desk/state/roster.js";

const examples = readFileSync(new URL("../store/queue/order_examples.json", import.meta.url));

for (const { name, now, rows } of JSON.parse(examples)) {
  test(`as on the node: ${name}`, () => {
    const waits = rows.map((row) => ({ ...row, channel: row.conversation.split("-")[1] ?? "" }));
    assert.deepEqual(sortWaits([...waits].reverse(), now), waits);
  });
}

test("a range grows and shrinks, and rows keep the state in which they were picked", () => {
  let lastSeq = 1;
  const selection = new RowSelection((name) => ({ lastSeq, case: name === "c" ? null : {} }));
  const picked = () => [...selection.picked].map(([name, row]) => name + row.lastSeq).sort();
  const rows = [..."abcdef"];
  selection.toggle("f");
  selection.toggle("b");
  selection.extend("d", rows);
  lastSeq = 2;
  selection.extend("f", rows);
  assert.deepEqual(picked(), ["b1", "d1", "e2", "f1"]);
  selection.extend("a", rows);
  assert.deepEqual(picked(), ["a2", "b1", "f1"]);
});

test("an away reply neither replaces the preview nor marks the question as read", () => {
  const roster = new Roster();
  const message = { conversation: "ann", agent: null, createTime: "1" };
  roster.onMessage({ ...message, seq: 1, receiver: "desk" });
  roster.onMessage({ ...message, seq: 2, receiver: "ann", interim: true });
  assert.equal(roster.summary("ann").preview.seq, 1);
  assert.equal(roster.summary("ann").deskReadSeq, 0);
});

test("a notice keeps the unread question in the row, and a template replaces it", () => {
  const roster = new Roster();
  const notice = {
    conversation: "ann",
    receiver: "ann",
    agent: "Shop",
    interim: true,
    createTime: "1",
  };
  const read = () => [roster.summary("ann").preview.seq, roster.summary("ann").deskReadSeq];
  roster.onMessage({ conversation: "ann", receiver: "desk", agent: null, seq: 1, createTime: "1" });
  roster.onMessage({ ...notice, seq: 2, clientId: null });
  assert.deepEqual(read(), [1, 0]);
  roster.onMessage({ ...notice, seq: 3, clientId: "template:1" });
  assert.deepEqual(read(), [3, 3]);
});

const iso = (ms) => new Date(ms).toISOString();
const answer = { conversation: "ann", receiver: "ann", seq: 2, createTime: iso(2000) };

test("a resumed wait is unanswered, and so is a snooze whose answer was lost", () => {
  const check = (state, failure) => isUnanswered({ case: state, newest: answer }, failure);
  const waitingSince = iso(1000);
  assert.equal(check({ waitingSince, version: 1000 }), false); // the case is about to change
  assert.equal(check({ waitingSince, version: 3000 }), true);
  for (const state of [{ snoozed: true }, { waitingSince: iso(3000), reminder: "" }]) {
    assert.equal(check({ ...state, version: 3000 }), false);
    assert.equal(check({ ...state, version: 3000 }, UNCONFIRMED), true);
  }
});

test("an unknown delivery is known from the list and from events, until it is confirmed", () => {
  const roster = new Roster();
  roster.merge({ conversation: "ann", lastSeq: 2, lastMessage: answer, unconfirmed: true });
  assert.equal(roster.getFailure("ann"), UNCONFIRMED);
  roster.onDelivery({ ...answer, state: "sent" });
  assert.equal(roster.getFailure("ann"), null);
  roster.onDelivery({ ...answer, state: "unknown" });
  assert.equal(roster.getFailure("ann"), UNCONFIRMED);
});
