import assert from "node:assert/strict";
import { test } from "node:test";
import { AgentQueue } from "../../zmqchat/pages/desk/state/next.js";
import { SKIP_MS } from "../../zmqchat/pages/desk/state/queue.js";

/** The customers have waited since 1970, in the given order. */
function makeDesk(cases, query = { tab: "waiting", filter: {} }) {
  const names = Object.keys(cases);
  const desk = { query, shown: names, time: 0, here: new Set(), leaving: new Set() };
  desk.running = { unattended: [], toRevisit: [] };
  const summary = (name) => {
    const waitingSince = new Date(names.indexOf(name)).toISOString();
    return { case: { status: "open", waitingSince, ...cases[name] } };
  };
  const sources = {
    roster: { names, summary },
    presence: {
      people: desk.here,
      isHere: (name) => desk.here.has(name) || desk.leaving.has(name),
    },
    typingTracker: { get: () => [] },
    queueDetails: { windows: new Map() },
  };
  desk.queue = new AgentQueue(sources, desk, { now: () => desk.time, elapsed: () => desk.time });
  return desk;
}

test("a skipped customer comes last until the skip expires", () => {
  const desk = makeDesk({ ann: {}, bob: {}, cat: {} });
  desk.queue.skip("ann");
  assert.equal(desk.queue.nextWaiting("bob", true), "cat");
  desk.time += SKIP_MS;
  assert.equal(desk.queue.nextWaiting("bob", true), "ann");
});

test("a live chat precedes the next row", () => {
  const { queue, here } = makeDesk({ ann: {}, bob: {}, cat: {} });
  here.add("cat");
  assert.equal(queue.nextWaiting("ann"), "cat");
});

test("a filter limits who is next, but not who waits", () => {
  const cases = { ann: {}, bob: { team: "bills" }, cat: { team: "bills", waitingSince: null } };
  const { queue } = makeDesk(cases, { tab: "waiting", filter: { team: "bills" } });
  assert.deepEqual(queue.waiting, ["ann", "bob"]);
  assert.equal(queue.nextWaiting(null), "bob");
  assert.equal(queue.nextWaiting("bob"), null);
});

test("a live chat comes first although Waiting's filter hides it", () => {
  const cases = { ann: { team: "bills" }, bob: { team: "bills" }, cat: {} };
  const { queue, here } = makeDesk(cases, { tab: "waiting", filter: { team: "bills" } });
  here.add("cat");
  assert.equal(queue.nextWaiting("ann"), "cat");
  assert.equal(queue.nextWaiting("cat"), "ann");
  queue.skip("cat");
  assert.equal(queue.nextWaiting("ann", true), "bob");
});

test("a search passes over closed rows and stops at its end", () => {
  const cases = { ann: {}, bob: { status: "done" }, cat: {} };
  const { queue } = makeDesk(cases, { tab: "all", filter: {}, text: "tent" });
  assert.equal(queue.nextWaiting("ann"), "cat");
  assert.equal(queue.nextWaiting("cat"), null);
});

for (const query of [
  { tab: "mine", filter: {} },
  { tab: "online", filter: { team: "bills" } },
  { tab: "all", filter: { team: "bills" } },
  { tab: "all", filter: { status: "open" } },
  { tab: "all", filter: {}, text: "tent" },
]) {
  test(`a live chat comes first in ${JSON.stringify(query)}`, () => {
    const desk = makeDesk({ ann: { team: "bills" }, bob: { team: "bills" }, cat: {} }, query);
    desk.shown = ["ann", "bob"];
    desk.here.add("cat");
    assert.equal(desk.queue.nextWaiting("ann"), "cat");
    assert.equal(desk.queue.nextWaiting("ann", true), "cat");
  });
}

test("a search continues after a live chat, and ends with a skipped one", () => {
  const desk = makeDesk({ ann: {}, bob: {}, cat: {} }, { tab: "all", filter: {}, text: "tent" });
  desk.shown = ["ann", "bob"];
  desk.here.add("cat");
  desk.queue.skip("ann");
  assert.equal(desk.queue.nextWaiting("cat"), "bob");
  desk.queue.skip("cat");
  assert.equal(desk.queue.nextWaiting("ann"), "bob");
  assert.equal(desk.queue.nextWaiting("bob"), "cat");
});

test("a silent running chat comes after live chats, and before mail", () => {
  const { queue, here, running } = makeDesk({ mail: {}, bob: {}, cat: { waitingSince: null } });
  here.add("bob");
  running.toRevisit = ["cat"];
  assert.equal(queue.nextWaiting(null, true), "bob");
  assert.equal(queue.nextWaiting("bob", true), "cat");
});

test("a customer who has just left keeps his place, but a connected one is next", () => {
  const { queue, here, leaving, running } = makeDesk({
    gil: {},
    hana: {},
    cat: { waitingSince: null },
  });
  leaving.add("gil");
  here.add("hana");
  assert.deepEqual([queue.waiting, queue.connected], [["gil", "hana"], ["hana"]]);
  assert.deepEqual([queue.nextWaiting(null), queue.firstFree], ["hana", "hana"]);
  assert.equal(queue.nextWaiting("hana", true), "gil");
  running.toRevisit = ["cat"];
  assert.equal(queue.nextWaiting("hana", true), "cat");
});

test("the queue needs the agent, and unattended chats do unless she is away", () => {
  const { queue, here, running } = makeDesk({ ann: {}, bob: {}, cat: { waitingSince: null } });
  here.add("bob").add("cat");
  running.unattended = ["cat"];
  const list = (isAway) =>
    [...queue.findNeeds(isAway)].map(([name, { kind }]) => `${name} ${kind}`);
  assert.deepEqual(list(false), ["bob pressing", "ann waiting", "cat unattended"]);
  assert.deepEqual(list(true), ["bob pressing", "ann waiting"]);
});
