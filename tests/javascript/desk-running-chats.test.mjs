import assert from "node:assert/strict";
import { test } from "node:test";
import { SafeStorage } from "../../zmqchat/pages/client/safe-storage.js";
import { groupRows, ListLayout } from "../../zmqchat/pages/desk/lists/list-layout.js";
import {
  LONG_SILENCE_MS,
  RunningChats,
  STAY_MS,
} from "../../zmqchat/pages/desk/state/running-chats.js";

/** `cases` begins with the newest message. All customers are in the chat. */
function makeDesk(cases, storage = new SafeStorage(() => null)) {
  const here = new Set(Object.keys(cases));
  const summary = (name) => ({
    case: { status: "open", assignee: "me", ...cases[name] },
    lastTime: new Date(1000).toISOString(),
  });
  const sources = {
    inbox: { isLoaded: true },
    roster: { names: Object.keys(cases), summary },
    presence: { isLoaded: true, isHere: (name) => here.has(name) },
    team: { user: "me", isMine: ({ assignee }) => assignee === "me" },
  };
  const running = new RunningChats(sources, storage);
  const list = (now = 1000) => {
    running.update(now);
    return running.names;
  };
  return { ...sources, here, running, list, storage };
}

test("only the agent's open cases with a customer in the chat are running", () => {
  const { here, list } = makeDesk({
    answered: {},
    asking: { waitingSince: "2027" },
    done: { status: "done" },
    snoozed: { snoozed: true },
    theirs: { assignee: "greta" },
    free: { assignee: null },
    left: {},
  });
  here.delete("left");
  assert.deepEqual(list(), ["asking", "answered"]);
});

test("messages move no row, and a taken chat joins at the end", () => {
  const cases = { bob: {}, ann: {}, cat: { assignee: null } };
  const { list, roster } = makeDesk(cases);
  assert.deepEqual(list(), ["ann", "bob"]);
  roster.names = ["ann", "bob", "cat"];
  cases.cat.assignee = "me";
  assert.deepEqual(list(), ["ann", "bob", "cat"]);
});

test("the order survives a reload during which rows arrive one by one", () => {
  const before = makeDesk({ bob: {}, ann: {} });
  before.list();
  const { list, presence, here } = makeDesk({ ann: {}, bob: {} }, before.storage);
  presence.isLoaded = false;
  here.delete("ann");
  assert.deepEqual(list(Infinity), ["bob"]);
  presence.isLoaded = true;
  here.add("ann");
  assert.deepEqual(list(), ["ann", "bob"]);
});

test("a customer who has left keeps the row for a while", () => {
  const { list, here } = makeDesk({ bob: {}, ann: {} });
  list();
  here.delete("ann");
  assert.deepEqual(list(999 + STAY_MS), ["ann", "bob"]);
  assert.deepEqual(list(1000 + STAY_MS), ["bob"]);
});

test("a silent chat is unattended until the agent has opened it, or the customer has left", () => {
  const { running, here } = makeDesk({ cat: {}, bob: {}, ann: {} });
  running.update(1000, "ann");
  assert.deepEqual(running.unattended, []);
  here.delete("cat");
  for (const open of ["bob", null]) running.update(1000 + LONG_SILENCE_MS, open);
  assert.deepEqual(running.unattended, ["ann"]);
});

test("an erased customer leaves the storage", () => {
  const { list, roster, storage } = makeDesk({ ann: {} });
  list();
  assert.equal(storage.keys("").length, 1);
  roster.summary = () => ({ case: null, lastTime: "" });
  list();
  assert.deepEqual(storage.keys(""), []);
});

test("a row shows whose turn it is, and marks a long silence", () => {
  const { list, running } = makeDesk({ ann: {}, bob: { assignee: null } });
  list();
  const later = 1000 + LONG_SILENCE_MS;
  const turn = (wait, now) => Object.values(running.getTurn("ann", wait, now));
  assert.deepEqual(turn({ since: 500 }, later), [true, 500, false]);
  assert.deepEqual(turn(undefined, later - 1), [false, 1000, false]);
  assert.deepEqual(turn(undefined, later), [false, 1000, true]);
  assert.equal(running.getTurn("bob", { since: 500 }, later), undefined);
});

const group = (kinds, frozen) => groupRows(Object.keys(kinds), (name) => kinds[name], frozen);

test("running chats always have a heading, other rows only if they differ", () => {
  assert.deepEqual([...group({ a: "running" }).values()], ["running"]);
  assert.deepEqual([...group({ a: "here", b: "here" }).values()], ["", ""]);
  assert.deepEqual([...group({ a: "here", b: "by_deadline" }).values()], ["here", "by_deadline"]);
});

test("no row of a frozen list moves or changes its height", () => {
  const kinds = ["running", "here", "by_deadline"];
  const pairs = kinds.flatMap((a) => kinds.map((b) => ({ a, b })));
  const place = (groups) =>
    new ListLayout([...groups.values()], { row: 56, runningRow: 36, heading: 32 }).rows;
  for (const before of pairs.map((pair) => group(pair))) {
    for (const pair of pairs) {
      const after = group({ ...pair, c: "here" }, before);
      assert.deepEqual(place(after).slice(0, 2), place(before));
      assert.notEqual(after.get("c"), "running");
    }
  }
});

test("each group begins below its heading", () => {
  const heights = { row: 50, runningRow: 30, heading: 20 };
  const layout = new ListLayout(["running", "running", "here"], heights);
  assert.deepEqual(layout.headings[1], { group: "here", index: 2, top: 80 });
  assert.deepEqual(layout.rows[2], { top: 100, bottom: 150 });
  assert.deepEqual(
    [0, 50, 85, 150].map((offset) => layout.indexAt(offset)),
    [0, 1, 2, 3],
  );
});
