import assert from "node:assert/strict";
import { test } from "node:test";

import { matchesFilter } from "../../zmqchat/pages/desk/state/filter-rules.js";
import { Presence } from "../../zmqchat/pages/desk/state/presence.js";
import {
  isUnanswered,
  SKIP_MS,
  SkippedCustomers,
  sortSnoozed,
} from "../../zmqchat/pages/desk/state/queue.js";
import { Roster } from "../../zmqchat/pages/desk/state/roster.js";

function skipDelays(context) {
  context.mock.method(globalThis, "setTimeout", (callback) => {
    setImmediate(callback);
  });
}

// Changes during a load are applied after it, stale ones are ignored, and a gap reloads.
test("presence applies changes in version order", async (context) => {
  skipDelays(context);
  const lists = [
    { names: ["ann", "bob"], unknown: ["ann"], listVersion: 7 },
    { names: ["dan", "fay"], unknown: ["fay"], listVersion: 20 },
  ];
  let reads = 0;
  const names = { update: () => {} };
  const presence = new Presence({ socket: async () => lists[reads++] }, names, () => {});
  const change = (listVersion, opened, closed = [], unknown = []) =>
    presence.onChange({ listVersion, opened, closed, unknown });
  const following = presence.follow();
  change(7, ["eve"]);
  change(8, ["cid"], ["ann"]);
  await following;
  const states = [[...presence.people.keys()].sort()];
  await change(9, [], ["bob"]);
  await change(8, ["bob"]);
  await change(10, [], [], ["cid"]);
  states.push([...presence.people]);
  await change(20, ["zoe"]);
  states.push([...presence.people]);
  const actual = [states, reads];
  assert.deepEqual(actual, [
    [
      ["bob", "cid"],
      [["cid", "unknown"]],
      [
        ["dan", "online"],
        ["fay", "unknown"],
      ],
    ],
    2,
  ]);
});

// Bob came online just before the page connected, and the other node learns of it a moment later.
test("presence waits before it takes the list of another node", async (context) => {
  const names = ["ann"];
  context.mock.method(globalThis, "setTimeout", (callback) => {
    names.push("bob");
    setImmediate(callback);
  });
  const sources = { socket: async () => null, rest: async () => ({ names, unknown: [] }) };
  const presence = new Presence(sources, { update: () => {} }, () => {});
  const following = presence.follow();
  presence.onChange({ listVersion: 7, opened: [], closed: ["ann"], unknown: [] });
  await following;
  await presence.onChange({ listVersion: 8, opened: ["cid"], closed: [], unknown: [] });
  const actual = [...presence.people.keys()];
  assert.deepEqual(actual, ["bob", "cid"]);
});

test("order of snoozed conversations", () => {
  const cases = {
    recent: { waitingSince: "2030-01-02", reminder: null },
    oldest: { waitingSince: "2030-01-01" },
    urgent: { waitingSince: "2030-01-03", urgent: true },
    back: { waitingSince: "2030-01-04", reminder: "" },
    untimed: { snoozed: true, snoozedUntil: null, reminder: "" },
    later: { snoozed: true, snoozedUntil: "2030-01-06" },
    sooner: { snoozed: true, snoozedUntil: "2030-01-05" },
    unknown: null,
  };
  const actual = sortSnoozed(Object.keys(cases), (name) => cases[name]);
  assert.deepEqual(actual, ["sooner", "later", "untimed"]);
});

test("unanswered and skipped customers", () => {
  const message = (receiver, createTime, withdrawn) => ({
    conversation: "ann",
    receiver,
    createTime,
    withdrawn,
  });
  const unanswered = [
    [{ waitingSince: "2" }, message("desk", "2")],
    [{ waitingSince: "2" }, message("ann", "3", true)],
    [{ waitingSince: "2" }, message("ann", "1")],
    [{ waitingSince: "2" }, null],
    [{ snoozed: true }, message("desk", "2")],
    [{ waitingSince: "2" }, message("ann", "3")],
    [{ waitingSince: "2", reminder: "" }, message("ann", "1")],
    [{ snoozed: true }, message("ann", "2")],
    [{ status: "done" }, message("desk", "2")],
  ].map(([state, newest]) => isUnanswered({ case: state, newest }));
  const summary = { lastSeq: 1, case: { waitingSince: "2", urgent: false } };
  const skipped = new SkippedCustomers(() => summary);
  skipped.add("ann", 0);
  const skips = [skipped.has("ann", 1), skipped.has("ann", SKIP_MS)];
  summary.case.urgent = true;
  const actual = [unanswered, [...skips, skipped.has("ann", 1), skipped.has("bob", 1)]];
  assert.deepEqual(actual, [
    [true, true, true, true, true, false, false, false, false],
    [true, false, false, false],
  ]);
});

test("unread state ignores stale and duplicate updates", () => {
  const roster = new Roster();
  const head = (lastSeq, deskReadSeq) => ({
    conversation: "ann",
    lastSeq,
    deskReadSeq,
    lastMessage: null,
    updatedAt: "2025",
  });
  const states = [];
  const note = () => states.push(roster.unreadCount("ann") > 0);
  note();
  roster.merge(head(3, 3));
  note();
  roster.onMessage({ conversation: "ann", seq: 4, createTime: "2026" });
  note();
  roster.merge(head(3, 3));
  note();
  roster.markReadByDesk("ann", 4);
  note();
  roster.onMessage({ conversation: "ann", seq: 4, createTime: "2026" });
  note();
  roster.markReadByDesk("ann", 2);
  note();
  const actual = [states, roster.names];
  assert.deepEqual(actual, [[false, false, true, true, false, false, false], ["ann"]]);
});

// Holds for replies by any agent, whether they arrive as events or with the list.
test("desk replies do not count as unread", () => {
  const roster = new Roster();
  const message = (seq, sender, receiver) => ({
    conversation: "ann",
    seq,
    sender,
    receiver,
    createTime: "2026",
  });
  const [asks, answers] = [
    ["ann", "desk"],
    ["desk", "ann"],
  ];
  const counts = [];
  for (const [at, names] of [asks, answers, answers, asks, asks].entries()) {
    roster.onMessage(message(at + 1, ...names));
    counts.push(roster.unreadCount("ann"));
  }
  roster.merge({
    conversation: "ann",
    lastSeq: 7,
    deskReadSeq: 3,
    updatedAt: "2027",
    answeredSeq: 7,
    lastMessage: message(7, ...answers),
  });
  const actual = [...counts, roster.unreadCount("ann")];
  assert.deepEqual(actual, [1, 0, 0, 1, 2, 0]);
});

test("a notice does not count as unread, whether from an event or a list", () => {
  const [live, fresh] = [new Roster(), new Roster()];
  const question = { conversation: "ann", sender: "ann", receiver: "desk", createTime: "2026" };
  const notice = { ...question, sender: "desk", receiver: "ann", interim: true };
  const counts = [question, notice, question].map((message, index) => {
    live.onMessage({ ...message, seq: index + 1 });
    return live.unreadCount("ann");
  });
  assert.deepEqual(counts, [1, 1, 2]);
  live.onEdit({ ...notice, seq: 2, version: 1, withdrawn: true });
  const lastMessage = { ...question, seq: 3 };
  fresh.merge({ conversation: "ann", lastSeq: 3, deskReadSeq: 0, noticeSeqs: [2], lastMessage });
  assert.deepEqual([live.unreadCount("ann"), fresh.unreadCount("ann")], [2, 2]);
});

test("a label stays with its ended topic, but not after its removal", () => {
  const state = (version, status, entries, labels) => ({ version, status, entries, labels });
  const row = (one, earlierLabels) => (roster) =>
    roster.merge({
      conversation: "ann",
      lastSeq: 1,
      deskReadSeq: 0,
      lastMessage: null,
      case: one,
      earlierLabels,
    });
  const event = (one) => (roster) => roster.onCaseChange({ conversation: "ann", case: one });
  const [open, done] = [state(1, "open", 0, [7]), state(2, "done", 1, [7])];
  const returned = state(3, "open", 1, []);
  const stories = {
    returns: [true, row(done, []), event(returned)],
    "closed and returned during an outage": [true, row(open, []), event(returned)],
    "a late row": [true, event(returned), row(done, [])],
    "loaded later": [true, row(returned, [7]), event(state(4, "done", 2, []))],
    "removed from the new topic": [true, row(state(2, "open", 1, [7]), [7]), event(returned)],
    removed: [false, row(open, []), event(state(2, "open", 0, []))],
    "removed when done": [false, row(done, []), event(state(3, "done", 1, []))],
    reopened: [
      false,
      row(done, []),
      event(state(3, "open", 2, [7])),
      event(state(4, "open", 2, [])),
    ],
    "a row corrects": [false, row(done, []), event(returned), row(returned, [])],
  };
  for (const [name, [isInAll, ...steps]] of Object.entries(stories)) {
    const roster = new Roster();
    for (const step of steps) step(roster);
    const { case: last, earlierLabels } = roster.summary("ann");
    assert.equal(matchesFilter({ label: "7" }, "ann", last, earlierLabels), isInAll, name);
    assert.equal(matchesFilter({ label: "7" }, "ann", last), false, name);
  }
});

// Conversations active during the reload stay, and an aborted reload drops none.
test("full reload drops missing conversations", () => {
  const roster = new Roster();
  const head = (conversation) => ({
    conversation,
    lastSeq: 1,
    deskReadSeq: 0,
    lastMessage: null,
    updatedAt: "2025",
  });
  for (const name of ["ann", "bob", "cid"]) roster.merge(head(name));
  roster.startFullLoad();
  roster.merge(head("ann"));
  const states = [roster.names];
  roster.startFullLoad();
  roster.onMessage({ conversation: "dan", seq: 1, createTime: "2026" });
  roster.merge(head("cid"));
  roster.finishFullLoad();
  const actual = [...states, roster.names];
  assert.deepEqual(actual, [
    ["ann", "bob", "cid"],
    ["dan", "cid"],
  ]);
});

test("an expired message leaves the roster", () => {
  const roster = new Roster();
  const head = { conversation: "ann", lastSeq: 1, deskReadSeq: 0, updatedAt: "1" };
  roster.merge({ ...head, lastMessage: { seq: 1, version: 1, msg: "edited" } });
  const before = roster.hasExpired("ann");
  roster.startFullLoad();
  roster.merge({ ...head, lastMessage: null });
  roster.finishFullLoad();
  const actual = [before, roster.hasExpired("ann"), roster.summary("ann").newest];
  assert.deepEqual(actual, [false, true, null]);
});

test("a read mark during a full load does not stand in for its row", () => {
  const roster = new Roster();
  const list = (conversation) =>
    roster.merge({ conversation, lastSeq: 2, deskReadSeq: 0, lastMessage: null });
  for (const name of ["hidden", "listed"]) list(name);
  roster.startFullLoad(true);
  for (const name of ["hidden", "listed"]) roster.markReadByDesk(name, 2);
  assert.equal(roster.isReloaded("listed"), false);
  list("listed");
  assert.deepEqual(roster.finishFullLoad(), ["hidden"]);
  assert.equal(roster.unreadCount("listed"), 0);
});
