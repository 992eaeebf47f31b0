import assert from "node:assert/strict";
import { test } from "node:test";
import { groupRows, ListLayout } from "../../zmqchat/pages/desk/lists/list-layout.js";
import { LONG_SILENCE_MS } from "../../zmqchat/pages/desk/state/running-chats.js";
import { predictLeftChats, STAY_MS } from "../../zmqchat/pages/shell/unattended.js";
import { makeHead, makeTab, STAFF } from "./desk-tab.mjs";

/** Tom's desk. `cases` begins with the oldest message. All customers are in the chat. */
async function makeDesk(t, cases, { storage, available = ["tom", "lea"] } = {}) {
  if (!storage) t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: 1000 });
  const tab = makeTab("tom", { staff: STAFF, listOnline: () => Object.keys(cases) }, storage);
  await Promise.all([tab.connect(), tab.team.onTeamEvent(available, [])]);
  const put = (name, state) =>
    tab.roster.merge(makeHead(name, { assignee: "tom", author: "tom", ...state }));
  for (const [index, name] of Object.keys(cases).entries())
    put(name, { time: 1000 - Object.keys(cases).length + index, ...cases[name] });
  const list = (now = 1000, open = null) => {
    tab.running.update(now, open);
    return tab.running.names;
  };
  const leave = (name) => {
    tab.onPresence({ closed: [name] });
    t.mock.timers.tick(60_000);
  };
  return { ...tab, put, list, leave };
}

const MAYAS = { assignee: "maya", author: "maya" };

test("only open cases with a customer in the chat are running", async (t) => {
  const { leave, list, running } = await makeDesk(t, {
    answered: {},
    asking: { waitingSince: "2027", author: null },
    done: { status: "done" },
    snoozed: { snoozed: true },
    theirs: { assignee: "lea", author: "lea" },
    free: { assignee: null, author: null, waitingSince: "2027" },
    bots: { assignee: "bot", author: "bot" },
    answeredByBot: { assignee: null, author: "bot" },
    left: {},
    reopened: { assignee: null, author: null },
    absent: MAYAS,
    absentAndOld: { ...MAYAS, time: 1000 - STAY_MS },
    absentAndAsking: { ...MAYAS, author: null, waitingSince: "2027" },
    answeredInHerPlace: { ...MAYAS, author: "lea" },
  });
  leave("left");
  assert.deepEqual(list(), ["answered", "asking"]);
  assert.deepEqual(running.unattended, ["reopened", "absent"]);
});

test("messages move no row, and a taken chat joins at the end", async (t) => {
  const { list, put } = await makeDesk(t, { cat: { assignee: "lea" }, ann: {}, bob: {} });
  assert.deepEqual(list(), ["ann", "bob"]);
  put("ann", { seq: 2 });
  put("cat", { time: 0 });
  assert.deepEqual(list(), ["ann", "bob", "cat"]);
});

test("an absent colleague's chat stays with whoever answers it, until she is back", async (t) => {
  const { list, put, team, running } = await makeDesk(t, { ann: MAYAS });
  put("ann", { assignee: "maya", seq: 2 });
  assert.deepEqual([list(), running.unattended], [["ann"], []]);
  put("ann", { assignee: "maya", seq: 3, author: null, waitingSince: "2027" });
  assert.deepEqual(list(), ["ann"]);
  await team.onTeamEvent(["tom", "maya"], []);
  assert.deepEqual([list(), running.unattended], [[], []]);
});

test("a stand-in's chat needs no other desk, until another one relieves him", async (t) => {
  const { list, put, queue } = await makeDesk(t, { ann: { assignee: "maya" } });
  assert.deepEqual(list(), ["ann"]);
  put("ann", { assignee: "maya", seq: 2, author: "lea" });
  put("ann", { assignee: "maya", seq: 3, author: null, waitingSince: "2027" });
  assert.deepEqual([list(), queue.waiting], [[], ["ann"]]);
  assert.equal(queue.findNeeds(false).get("ann").kind, "colleagues");
});

test("an unattended chat stays as long as its customer does", async (t) => {
  const { list, leave, running } = await makeDesk(t, { ann: MAYAS, bob: MAYAS });
  list();
  leave("bob");
  list(2 * STAY_MS);
  assert.deepEqual(running.unattended, ["ann"]);
});

const GRACE_MS = 120_000; // as in chat/presence/availability.py
const NO_TEAMS = { teams: [], restricted: false };
const MAYA_LEAVES = { user: "maya", now: 1000 };

for (const [title, state, unseenCount] of [
  ["a chat that is still recent after her grace", { time: 1001 + GRACE_MS - STAY_MS }, 0],
  ["a chat that gets too old during her grace", { time: 1000 + GRACE_MS - STAY_MS }, 1],
  ["an old question", { time: -STAY_MS, author: null, waitingSince: "1969" }, 0],
]) {
  test(`the text before Away agrees with a colleague's desk on ${title}`, async (t) => {
    const { list, running, queue, roster, team } = await makeDesk(t, {
      ann: { ...MAYAS, ...state },
    });
    const predicted = predictLeftChats([roster.summary("ann")], team.all, NO_TEAMS, MAYA_LEAVES);
    assert.deepEqual(predicted, { count: 1, unseenCount, hasColleague: true });
    list(1000 + GRACE_MS);
    assert.equal([...running.unattended, ...queue.waiting].length, 1 - unseenCount);
  });
}

test("the text before Away counts only on colleagues who may see a chat", () => {
  const members = { sales: ["maya"], repairs: ["maya", "tom"], audit: ["auditor"], empty: [] };
  const teams = Object.entries(members).map(([id, users]) => ({
    id,
    members: users.map((user) => ({ user })),
  }));
  const findUnseen = (available, restricted = true) => {
    const staff = [...STAFF, { user: "ada", role: "admin" }].map((one) => ({
      ...one,
      here: ["maya", "bot", available].includes(one.user),
    }));
    return [...Object.keys(members), "deleted", null].filter((team) => {
      const chat = { case: { team }, lastTime: new Date(0).toISOString() };
      return predictLeftChats([chat], staff, { teams, restricted }, MAYA_LEAVES).unseenCount;
    });
  };
  assert.deepEqual(findUnseen("tom"), ["sales", "audit", "empty", "deleted"]);
  assert.deepEqual(findUnseen("lea"), [...Object.keys(members), "deleted"]);
  assert.deepEqual([findUnseen("ada"), findUnseen("lea", false)], [[], []]);
  assert.deepEqual(findUnseen(null), [...Object.keys(members), "deleted", null]);
});

test("the order survives a reload during which rows arrive one by one", async (t) => {
  const before = await makeDesk(t, { ann: {}, bob: {} });
  before.list();
  const { list, presence } = await makeDesk(t, { bob: {}, ann: {} }, before);
  presence.isLoaded = false;
  presence.people.delete("ann");
  assert.deepEqual(list(Infinity), ["bob"]);
  await presence.follow();
  assert.deepEqual(list(), ["ann", "bob"]);
});

test("a customer who has left keeps the row for a while", async (t) => {
  const { list, leave } = await makeDesk(t, { ann: {}, bob: {} });
  list();
  leave("ann");
  assert.deepEqual(list(997 + STAY_MS), ["ann", "bob"]);
  assert.deepEqual(list(998 + STAY_MS), ["bob"]);
});

test("a load continues a customer's minute of grace", async (t) => {
  const { presence } = await makeDesk(t, {});
  presence.markRecent("ann", 50_000);
  presence.markRecent("ann");
  t.mock.timers.tick(9999);
  assert.ok(presence.isHere("ann"));
  t.mock.timers.tick(1);
  assert.ok(!presence.isHere("ann"));
});

test("a connected customer's silent chat is offered until the agent has opened it", async (t) => {
  const { running, list, onPresence } = await makeDesk(t, { ann: {}, bob: {}, cat: {} });
  list(1000, "ann");
  assert.deepEqual(running.silent, []);
  onPresence({ closed: ["cat"] });
  for (const open of ["bob", null]) list(1000 + LONG_SILENCE_MS, open);
  assert.deepEqual([running.silent, running.toRevisit], [["ann", "bob"], ["ann"]]);
});

test("an erased customer leaves the storage", async (t) => {
  const { list, roster, storage } = await makeDesk(t, { ann: {}, bob: MAYAS });
  list();
  assert.equal(storage.keys("").length, 2);
  for (const name of ["ann", "bob"]) roster.forget(name);
  list();
  assert.deepEqual(storage.keys(""), []);
});

test("a row shows whose turn it is, and marks a long silence", async (t) => {
  const { list, running } = await makeDesk(t, { ann: { time: 1000 }, bob: { assignee: "lea" } });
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
  const kinds = ["running", "here", "by_deadline", "unattended"];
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
