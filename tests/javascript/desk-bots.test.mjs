/** What agents see and hear while a bot works on a question, in simulated time. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ListTotals } from "../../zmqchat/pages/desk/state/list-totals.js";
import { getPaneState } from "../../zmqchat/pages/desk/state/overview.js";
import { AlertRule } from "../../zmqchat/pages/shell/alert-rule.js";
import { makeLapseTimer } from "../../zmqchat/pages/shell/bot-work.js";
import { COUNT_LAG_MS, CountedBotCases } from "../../zmqchat/pages/shell/counted-bot-cases.js";
import { Browser, pass } from "./alerts.mjs";
import { makeHead, makeTab, STAFF } from "./desk-tab.mjs";

const after = (ms) => new Date(Date.now() + ms).toISOString();
const asked = () => ({ waitingSince: after(0), botUntil: after(2500) });
const taken = () => ({ bot: "bot", botUntil: after(30_000) });
const RELEASED = { bot: undefined, botUntil: undefined };
const ANSWERED = { ...RELEASED, seq: 2, author: "bot", waitingSince: null };

/** Tom's desk, in the background. Like the page, it renders after events and at each lapse. */
async function makeDesk(t, isLive = true) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: Date.parse("2027-01-04") });
  const tab = makeTab("tom", { staff: STAFF, listOnline: () => (isLive ? ["ann"] : []) });
  await Promise.all([tab.connect(), tab.team.onTeamEvent(["tom", "lea", "bot"], [])]);
  const { outputs, alerts } = new Browser();
  const rule = new AlertRule({ isWorking: () => false, isPaused: () => false, ...outputs });
  rule.connected(Date.now());
  const desk = { ...tab, alerts, shown: [], wait: (ms) => pass(t, ms, 100) };
  const setTimer = makeLapseTimer(render);
  function render() {
    setTimer([tab.roster.summary("ann").case], Date.now());
    tab.running.update(Date.now(), null);
    desk.shown = [...new Set([...tab.running.all, ...tab.queue.waiting])];
    rule.update(tab.queue.findNeeds(false));
  }
  let state = { version: 0 };
  desk.change = (change) => {
    state = { ...state, ...change, version: state.version + 1 };
    const head = makeHead("ann", state);
    head.lastMessage.automatic = state.author === "bot";
    tab.roster.onRow(head);
    render();
    return desk.wait(100);
  };
  return desk;
}

for (const [kind, isLive] of Object.entries({ chat: true, "e-mail": false })) {
  test(`${kind}: a question that no bot takes shows and sounds after the grace`, async (t) => {
    const desk = await makeDesk(t, isLive);
    const since = Date.now();
    await desk.change(asked());
    await desk.wait(2300);
    assert.deepEqual([desk.shown, desk.alerts], [[], []]);
    await desk.wait(100);
    assert.deepEqual(desk.shown, ["ann"]);
    assert.equal(desk.queue.getWait("ann").since, since);
    await desk.wait(120_000);
    assert.equal(desk.alerts.length, 1);
  });

  // Before the grace ends, before the background tab sounds, and after it has sounded.
  for (const delayMs of [1000, 3000, 5000]) {
    test(`${kind}: a take after ${delayMs} ms that lapses sounds once`, async (t) => {
      const desk = await makeDesk(t, isLive);
      await desk.change(asked());
      await desk.wait(delayMs);
      await desk.change(taken());
      await desk.wait(29_000);
      assert.deepEqual([desk.shown, desk.alerts.length], [[], delayMs < 5000 ? 0 : 1]);
      await desk.wait(120_000);
      assert.deepEqual([desk.shown, desk.alerts.length], [["ann"], 1]);
    });
  }

  const handover = { ...RELEASED, forPerson: true };
  for (const answersFirst of [false, true]) {
    test(`${kind}: a handover shows at once${answersFirst ? ", after an answer" : ""}`, async (t) => {
      const desk = await makeDesk(t, isLive);
      await desk.change({ ...asked(), ...taken(), assignee: "lea" });
      if (answersFirst) await desk.change(ANSWERED);
      await desk.change({ ...handover, assignee: null, waitingSince: after(0) });
      assert.deepEqual(desk.shown, ["ann"]);
      await desk.wait(120_000);
      assert.equal(desk.alerts.length, 1);
    });
  }
}

for (const assignee of [null, "tom", "maya"]) {
  test(`an answer in time shows and sounds nothing (assignee: ${assignee})`, async (t) => {
    const desk = await makeDesk(t);
    await desk.change({ ...asked(), ...taken(), assignee });
    await desk.wait(20_000);
    assert.deepEqual(desk.shown, []);
    await desk.change(ANSWERED);
    await desk.wait(120_000);
    assert.deepEqual([desk.shown, desk.alerts], [[], []]);
  });
}

test("the grace for a further message hides no visible row", async (t) => {
  const desk = await makeDesk(t);
  await desk.change(asked());
  await desk.wait(5000);
  await desk.change({ seq: 2, botUntil: after(2500) });
  assert.deepEqual(desk.shown, ["ann"]);
});

test("a time from before the clock was set back reserves nothing", async (t) => {
  const desk = await makeDesk(t);
  await desk.change({ ...asked(), bot: "bot", botUntil: after(3600_000) });
  assert.deepEqual(desk.shown, ["ann"]);
});

test("a connected bot as assignee reserves nothing", async (t) => {
  const desk = await makeDesk(t);
  await desk.change({ waitingSince: after(0), assignee: "bot" });
  await desk.wait(2000);
  assert.deepEqual([desk.shown, desk.alerts.length], [["ann"], 1]);
  assert.deepEqual(desk.team.reserving, ["lea"]);
});

test("a bot's customer counts as neither unloaded nor a colleague's", async (t) => {
  const { roster, team, queue, change } = await makeDesk(t);
  await change(asked());
  const totals = new ListTotals({ roster, team, inbox: { getTotal: () => 201 } });
  totals.withBots = queue.findWaiting().withBots;
  assert.equal(totals.countUnloaded({}, [], totals.unreserved), 200);
  assert.equal(totals.countUnloaded({ team: "sales" }, []), 201);
  assert.equal(totals.countReserved({}, [], []), 0);
  assert.equal(getPaneState({ waiting: 0, silent: 0, withBots: 1, known: 1 }, null), "bots");
});

test("the count on other pages rises only when a bot's time lapses", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: Date.parse("2027-01-04") });
  let total = 5;
  const shown = new Set();
  const cases = new CountedBotCases(() => shown.add(total - cases.all.length));
  const count = (value) => {
    total = value;
    cases.onCount();
  };
  const change = (conversation, state) =>
    cases.onCase({ conversation, case: { ...state, version: Date.now() } });
  change("ann", asked());
  count(6);
  change("ann", ANSWERED);
  count(5);
  change("bob", { ...asked(), ...taken() });
  count(6);
  change("bob", ANSWERED);
  change("cat", { ...asked(), ...taken() }); // the node's count stays the same
  await pass(t, COUNT_LAG_MS);
  assert.deepEqual([...shown], [5]);
  await pass(t, 30_000);
  assert.deepEqual([...shown], [5, 6]);
});
