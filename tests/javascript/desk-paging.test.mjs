import assert from "node:assert/strict";
import { test } from "node:test";

import { Refused } from "../../zmqchat/pages/client/rest.js";
import { makeQuery, Paging } from "../../zmqchat/pages/desk/lists/paging.js";
import { Inbox, QUEUE } from "../../zmqchat/pages/desk/state/inbox.js";
import { ListRanges } from "../../zmqchat/pages/desk/state/list-ranges.js";
import { Roster } from "../../zmqchat/pages/desk/state/roster.js";
import { requestStarted } from "../../zmqchat/pages/desk/state/signals.js";
import { STAY_MS } from "../../zmqchat/pages/shell/unattended.js";

const settle = () => new Promise(setImmediate);
const range = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => `c${first + i}`);

/** All conversations wait: "c1" leads the queue, and the last one leads the other lists. */
class SimulatedNode {
  requestCount = 0;
  maxRows = Infinity;

  constructor(size) {
    this.heads = range(1, size).map((conversation, index) => ({
      conversation,
      time: index + 1,
      lastSeq: 1,
      deskReadSeq: 0,
      lastMessage: null,
      updatedAt: new Date(index + 1).toISOString(),
      case: { version: 0, assignee: null, team: index % 100 === 99 ? "rare" : null },
    }));
  }

  async request({ path, query }) {
    this.requestCount += 1;
    const isFiltered = path.includes("filter=team%3Arare");
    const heads = this.heads.filter((head) => !isFiltered || head.case.team);
    const sign = query.order ? 1 : -1;
    const after = query.before ? sign * query.before.split("-")[1] : -Infinity;
    const rest = (query.order ? heads : heads.reverse()).filter(({ time }) => sign * time > after);
    const data = rest.slice(0, query.limit).map((head) => {
      const cursor = `${head.time}-${head.time}`;
      if (query.order === "wake") return { ...head, cursor: `w${cursor}` };
      return { ...head, cursor: query.order ? `q4-${cursor}-00` : cursor };
    });
    return { data, hasMore: rest.length > data.length, displayNames: {}, excludedAssignees: [] };
  }

  async conversations(_before, _limit, _list, _label, only) {
    this.requestCount += 1;
    const heads = this.heads.filter(({ conversation }) => only.includes(conversation));
    return { heads: heads.slice(0, this.maxRows), hasMore: heads.length > this.maxRows };
  }
}

function makeDesk(size, hooks) {
  const node = new SimulatedNode(size);
  const roster = new Roster();
  const inbox = new Inbox(node, roster, { update() {}, forget() {} }, () => {}, hooks);
  const paging = new Paging(inbox, (name) => {
    const time = Number(name.slice(1));
    return { channel: "email", since: time, deadline: time };
  });
  /** Render a list until it requests nothing more. */
  async function show(list, filter = {}, selected = null, isNext = undefined) {
    const before = node.requestCount;
    const rows = roster.names.filter((name) => !filter.team || roster.summary(name).case.team);
    if (list === "waiting" || list === "snoozed") rows.reverse();
    const shown = paging.follow([{ query: makeQuery(list, filter), rows }], selected, true, isNext);
    await settle();
    return node.requestCount === before ? shown.rows : show(list, filter, selected, isNext);
  }
  return { node, roster, inbox, paging, show };
}

test("a start is three parallel requests, and no list shows rows beyond a gap", async () => {
  const { node, inbox, show } = makeDesk(40_000);
  const loaded = inbox.reload();
  assert.equal(node.requestCount, 3);
  await loaded;
  assert.deepEqual(await show("waiting"), range(1, 150));
  assert.deepEqual(await show("mine"), range(39_951, 40_000).reverse());
  assert.equal(node.requestCount, 3);
});

test("a short queue is filtered and counted without a request", async () => {
  const { node, inbox, show } = makeDesk(120);
  await inbox.reload();
  assert.deepEqual(await show("waiting", { team: "rare" }), ["c100"]);
  assert.equal(inbox.getTotal(QUEUE, 120), 120);
  assert.equal(node.requestCount, 3);
});

test("the queue continues before the agent reaches its end", async () => {
  const { inbox, roster, show } = makeDesk(1000);
  await inbox.reload();
  assert.deepEqual(await show("waiting", {}, "c140"), range(1, 350));
  for (const name of range(1, 340)) roster.forget(name);
  assert.deepEqual(await show("waiting"), range(341, 550));
});

test("rows are loaded until one can follow the open conversation", async () => {
  const { inbox, show } = makeDesk(1000);
  await inbox.reload();
  const isNext = (name) => name === "c998" || name === "c700";
  assert.equal((await show("all", {}, null, isNext)).length, 50);
  assert.equal((await show("all", {}, "c1000", isNext)).length, 50);
  assert.equal((await show("all", {}, "c998", isNext)).length, 450);
});

test("a filter finds rows beyond the first page", async () => {
  const { inbox, show } = makeDesk(400);
  await inbox.reload();
  assert.deepEqual(await show("all", { team: "rare" }), ["c400", "c300", "c200", "c100"]);
});

test("a full load keeps added pages and older rows, and removes only what is gone", async () => {
  const removed = [];
  const hooks = { onLoaded: (names) => removed.push(...names), listInUse: () => ["c600"] };
  const { node, inbox, roster, show } = makeDesk(1000, hooks);
  await inbox.reload();
  assert.ok(roster.has("c600"));
  inbox.loadMore(QUEUE, 150);
  await inbox.include(range(700, 705));
  await settle();
  node.maxRows = 2; // long messages
  node.heads = node.heads.filter(({ time }) => time !== 702);
  await inbox.reload();
  assert.deepEqual(removed, ["c702"]);
  assert.deepEqual(await show("waiting"), range(1, 350));
});

test("responses from before a full load restore nothing", async () => {
  const { node, inbox, roster } = makeDesk(1000);
  inbox.preview("mia");
  node.heads.shift();
  await inbox.reload();
  assert.ok(!roster.has("c1"));
  inbox.topUp(QUEUE);
  await inbox.reload();
  assert.ok(!roster.has("c200"));
});

test("the preview omits colleagues' customers", async () => {
  const { node, inbox, roster } = makeDesk(3);
  node.heads[0].case.assignee = "tom";
  node.heads[1].case.assignee = "mia";
  await inbox.preview("mia");
  assert.deepEqual(roster.names, ["c3", "c2"]);
});

test("a refused page is repeated only at the agent's request", async (context) => {
  const { node, inbox, show } = makeDesk(1000);
  await inbox.reload();
  requestStarted.subscribe((request) => void request.catch(() => {}));
  const { mock } = context.mock.method(node, "request", () =>
    Promise.reject(new Refused("no", "forbidden")),
  );
  await show("waiting", {}, "c150");
  await show("waiting", {}, "c150");
  assert.equal(mock.callCount(), 1);
  mock.restore();
  inbox.loadMore(QUEUE, 150);
  await settle();
  assert.equal((await show("waiting")).length, 350);
});

test("a total follows the node's groups, with any filter and without a request", async () => {
  const { node, inbox } = makeDesk(1000);
  const report = (complete, groups) => inbox.counts.apply({ list: "waiting", complete, groups });
  await inbox.reload();
  assert.equal(inbox.getTotal(QUEUE, 200), undefined);
  report(true, [
    [null, null, "chat", [], false, 990],
    ["rare", "tom", "email", [3, 4], false, 10],
  ]);
  assert.equal(inbox.getTotal(QUEUE, 200), 1000);
  assert.equal(inbox.getTotal(makeQuery("waiting", { label: "4", team: "rare" }), 1), 10);
  assert.equal(inbox.getTotal(makeQuery("waiting", { assignee: "", channel: "" }), 1), 990);
  report(false, [["rare", "tom", "email", [3, 4], false, 0]]);
  assert.equal(inbox.getTotal(QUEUE, 200), 990);
  report(true, null);
  assert.equal(inbox.getTotal(QUEUE, 200), undefined);
  assert.equal(node.requestCount, 3);
});

test("the next snoozed rows take one page", async () => {
  const { node, inbox, show } = makeDesk(1000);
  for (const head of node.heads) head.case.snoozedUntil = head.updatedAt;
  await inbox.reload();
  assert.deepEqual(await show("snoozed"), range(1, 50));
});

test("a filtered list advances through rows that share one time", () => {
  const ranges = new ListRanges();
  const filtered = makeQuery("all", { team: "rare" });
  ranges.add(makeQuery("all", {}), { heads: [{ cursor: "7-900" }], hasMore: true });
  ranges.add(filtered, { heads: [{ cursor: "7-800" }], hasMore: true });
  assert.equal(ranges.find(filtered).cursor, "7-800");
});

test("catching up requests each named row once, even if it is not listed", async () => {
  const sizes = [];
  const conversations = async (...args) => {
    sizes.push(args[4].length);
    return { heads: [], hasMore: true };
  };
  const inbox = new Inbox({ conversations }, {}, { update() {} }, () => {});
  await inbox.catchUp(Array.from({ length: 60 }, (_, i) => `c${i}`));
  await inbox.catchUp([]);
  await inbox.catchUp(["ann", "ann"]);
  assert.deepEqual(sizes, [50, 10, 1]);
});

for (const [title, online, now, pageCount] of [
  ["until a connected customer is found", "c750", 1000, 2],
  ["only if a connected customer is missing", "c990", 1000, 0],
  ["only as far as they are recent", "c400", STAY_MS + 920, 1],
]) {
  test(`chats past the first page, which may be unattended, load ${title}`, async () => {
    const { node, inbox, roster, paging } = makeDesk(1000);
    await inbox.reload();
    const presence = { people: new Map([[online, {}]]) };
    const before = node.requestCount;
    for (let renders = 0; renders < 10; renders += 1) {
      paging.followUnattended({ roster, presence }, [], now);
      await settle();
    }
    assert.equal(node.requestCount - before, pageCount);
    assert.equal(roster.has(online), now < STAY_MS);
  });
}
