import assert from "node:assert/strict";
import { test } from "node:test";

import { makeQuery, Paging } from "../../zmqchat/pages/desk/lists/paging.js";
import {
  Forgetting,
  KEPT_DONE_ROWS,
  MAX_GROWTH,
  PERIOD_MS,
} from "../../zmqchat/pages/desk/state/forgetting.js";
import { Inbox, MINE, QUEUE } from "../../zmqchat/pages/desk/state/inbox.js";
import { ListFeed } from "../../zmqchat/pages/desk/state/list-feed.js";
import { Replay } from "../../zmqchat/pages/desk/state/replay.js";
import { Roster } from "../../zmqchat/pages/desk/state/roster.js";
import { MAX_RECENT, setRecent } from "../../zmqchat/pages/ui/recent.js";

const ALL = makeQuery("all", {});
const settle = () => new Promise(setImmediate);

/** The page's class needs a DOM. */
class DisplayNames extends Map {
  forget = this.delete;

  update(names = {}) {
    for (const entry of Object.entries(names)) this.set(...entry);
  }

  keepOnly(isUsed) {
    for (const name of this.keys()) if (!isUsed(name)) this.delete(name);
  }
}

/** A desk that was opened before the first conversation, and its node. */
class Shift {
  heads = []; // newest first
  sent = [];
  here = new Set();
  inUse = { names: [] };
  now = 0;
  roster = new Roster();
  names = new DisplayNames();
  presence = { isCurrent: true, isHere: (name) => this.here.has(name) };
  inbox = new Inbox(this, this.roster, this.names, () => {});
  feed = new ListFeed(this.inbox, this.roster, this.names, (event) => this.sent.push(event));
  forgetting = new Forgetting(this, () => this.inUse);

  static async start(doneCount) {
    const shift = new Shift();
    await shift.inbox.reload();
    shift.render();
    shift.add(doneCount);
    return shift;
  }

  async request({ query: { before, limit } }) {
    const [time, id] = before?.split("-").map(Number) ?? [Infinity];
    const rest = this.heads.filter((one) => one.time < time || (one.time === time && one.id < id));
    const hasMore = rest.length > limit;
    return { data: rest.slice(0, limit), hasMore, displayNames: {}, excludedAssignees: [] };
  }

  async conversations(_before, _limit, _list, _label, only) {
    return { heads: this.heads.filter(({ conversation }) => only.includes(conversation)) };
  }

  /** Seven conversations share each time. */
  add(count, state = { status: "done" }) {
    for (let i = 0; i < count; i += 1) {
      const id = this.heads.length + 1;
      const time = Math.ceil(id / 7);
      const place = { id, time, cursor: `${time}-${id}`, updatedAt: new Date(time).toISOString() };
      const messages = { lastSeq: 3, deskReadSeq: 1, lastMessage: null };
      const row = {
        conversation: `c${id}`,
        ...place,
        ...messages,
        case: { version: time, ...state },
      };
      this.heads.unshift(row);
      this.feed.onEvent({ row, displayName: `Customer ${id}` });
    }
  }

  render(afterMs = 0) {
    this.now += afterMs;
    const forgotten = this.forgetting.runIfDue(this.now);
    this.feed.follow(new Map(), false);
    return forgotten.size;
  }

  show(query = ALL, rows = this.roster.names) {
    return new Paging(this.inbox).follow([{ query, rows }], null, false).rows;
  }
}

test("a desk asks for a replay after thousands of conversations", async () => {
  const shift = await Shift.start(0);
  for (let i = 0; i < 30; i += 1) {
    shift.add(100);
    shift.render();
    assert.ok(shift.roster.names.length < KEPT_DONE_ROWS + MAX_GROWTH);
  }
  const replay = new Replay(shift.roster, () => true);
  replay.onPong({ time: 1 });
  assert.notEqual(replay.connected({ time: 2 }, shift.inbox.isCurrent), null);
  replay.disconnected();
});

test("rows and names stay if they are open, used or online", async () => {
  const shift = await Shift.start(3);
  for (const state of [{}, { snoozed: true }, { waitingSince: "1970" }])
    shift.add(1, { status: "open", ...state });
  shift.add(300);
  shift.names.update({ gone: "Gone", browsing: "Browsing" });
  shift.inUse.names = ["c2"];
  shift.here.add("c3").add("browsing");
  shift.render(PERIOD_MS);
  const kept = ["c2", "c3", "c4", "c5", "c6"];
  const all = ["c1", "gone", ...kept, "browsing"];
  assert.deepEqual(
    all.filter((name) => shift.roster.has(name)),
    kept,
  );
  assert.deepEqual(
    all.filter((name) => shift.names.has(name)),
    [...kept, "browsing"],
  );
});

test("a shortened list has no gap and no total, and loads all its rows again", async () => {
  const shift = await Shift.start(600);
  shift.inUse.names = ["c1"];
  shift.render();
  assert.equal(shift.inbox.getTotal(ALL, KEPT_DONE_ROWS), undefined);
  const shown = shift.show();
  const newest = shift.heads.slice(0, shown.length).map(({ conversation }) => conversation);
  assert.deepEqual(new Set(shown), new Set(newest));
  assert.ok(shown.length > KEPT_DONE_ROWS - 7);
  await shift.inbox.loadRest(ALL);
  assert.equal(shift.show().length, 600);
});

test("the lists without done rows stay complete", async () => {
  const shift = await Shift.start(600);
  assert.equal(shift.render(), 400);
  const open = makeQuery("all", { team: "sales", status: "open" });
  for (const query of [QUEUE, MINE, makeQuery("snoozed", {}), open])
    assert.equal(shift.inbox.getTotal(query, 0), 0);
  assert.ok(shift.inbox.hasMore(makeQuery("all", { status: "done" })));
});

test("a filtered list keeps the rows that the agent has reached", async () => {
  const shift = await Shift.start(600);
  const query = makeQuery("all", { team: "rare" });
  const rows = ["c300", "c100", "c200", "c1"];
  shift.inUse.list = { query, rows, reached: rows.slice(0, 2) };
  shift.render();
  assert.deepEqual(shift.show(query, rows), rows.slice(0, 3));
  assert.ok(shift.inbox.hasMore(query));
  assert.ok(!shift.show().includes("c300"));
});

test("nothing is forgotten within a period, or while a list loads", async () => {
  const shift = await Shift.start(450);
  const { inbox } = shift;
  assert.equal(shift.render(PERIOD_MS - 1), 0);
  assert.equal(shift.render(1), 250);
  for (const load of [
    () => inbox.loadMore(ALL, 200),
    () => inbox.loadRest(ALL),
    () => inbox.reload(),
  ]) {
    shift.add(50);
    load();
    assert.equal(shift.render(PERIOD_MS), 0);
    await settle();
    assert.ok(shift.render() > 0);
  }
});

test("a page that arrives after its list was shortened is dropped", async () => {
  const shift = await Shift.start(600);
  shift.render();
  shift.inbox.loadMore(ALL, 200);
  shift.inbox.forget(new Set(["c500"]));
  await settle();
  assert.ok(!shift.show().includes("c499"));
});

test("a forgotten customer returns with her name and unread count", async () => {
  const shift = await Shift.start(600);
  shift.render();
  assert.equal(shift.sent.length, 2, "the node must be asked to send rows again");
  const createTime = new Date(1000).toISOString();
  const lastMessage = { conversation: "c1", sender: "c1", seq: 4, createTime };
  shift.roster.onMessage(lastMessage);
  assert.ok(shift.roster.hasGap("c1"));
  const row = { ...shift.heads.at(-1), lastSeq: 4, lastMessage };
  shift.feed.onEvent({ row, displayName: "Renamed" });
  assert.equal(shift.show()[0], "c1");
  assert.deepEqual([shift.names.get("c1"), shift.roster.unreadCount("c1")], ["Renamed", 3]);
});

test("a row is loaded each time that it is needed after being forgotten", async () => {
  const shift = await Shift.start(300);
  for (let i = 0; i < 2; i += 1) {
    shift.render(PERIOD_MS);
    assert.ok(!shift.roster.has("c1"));
    await shift.inbox.include(["c1"]);
    assert.ok(shift.roster.has("c1"));
  }
});

test("a full map evicts the entry that was set longest ago", () => {
  const map = new Map();
  for (const key of [...Array(MAX_RECENT).keys(), 0, "new"]) setRecent(map, key, true);
  assert.deepEqual([map.size, map.has(0), map.has(1)], [MAX_RECENT, true, false]);
});
