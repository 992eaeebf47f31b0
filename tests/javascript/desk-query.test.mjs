import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { QueryTimeout, Unreachable } from "../../zmqchat/pages/client/rest.js";
import { FoundRows } from "../../zmqchat/pages/desk/state/found-rows.js";
import { LastingFilter } from "../../zmqchat/pages/desk/state/lasting-filter.js";
import { RETRY_MS } from "../../zmqchat/pages/desk/state/matches.js";
import {
  getTimeRange,
  hasWantedStatus,
  parseFragment,
  parseLink,
  toFragment,
} from "../../zmqchat/pages/desk/state/query.js";

process.env.TZ = "Europe/Berlin";

test("a query survives its fragment", () => {
  const filter = { status: "done", assignee: "", team: "a&b", label: "3", channel: "" };
  const query = {
    tab: "all",
    filter,
    text: '@a.example "C++" #1 100% 退款',
    dates: "2026-03-01..",
  };
  assert.deepEqual(parseFragment(toFragment(query)), query);
});

test("a typed fragment becomes a valid query", () => {
  for (const [typed, expected] of [
    ["#entry-12", ""],
    ["#list=x&status=constructor&label=-1&dates=2026-13-45..&q=+", ""],
    ["#dates=..", ""],
    ["#dates=0002-01-01..", ""],
    ["#list=mine&q=%", "#list=all&q=%25"],
    ["#list=waiting&status=done", "#list=all&status=done"],
    ["#list=waiting&assignee=ben", "#list=waiting&assignee=ben"],
  ]) {
    assert.equal(toFragment(parseFragment(typed)), expected, typed);
  }
});

test("Waiting keeps each agent's filter until it is cleared there", () => {
  const stored = new Map();
  const storage = { get: (key) => stored.get(key) ?? "", set: stored.set.bind(stored) };
  const open = (user) => new LastingFilter(storage, user);
  const search = { tab: "all", filter: { label: "3" }, text: "tent" };
  const afterSearch = (user) => toFragment(open(user).switchTab(search, "waiting"));
  open("ann").remember({ tab: "waiting", filter: { channel: "", assignee: "ben" } });
  open("ann").remember({ tab: "all", filter: {} });
  assert.equal(afterSearch("ann"), "#list=waiting&channel=chat");
  assert.equal(afterSearch("ben"), "");
  open("ann").remember({ tab: "waiting", filter: {} });
  assert.equal(afterSearch("ann"), "");
});

test("a filter narrows only its own list", () => {
  const lasting = new LastingFilter({ get: () => "" }, "ann");
  const tabs = ["waiting", "mine", "all", "online"];
  const filter = { team: "bills" };
  for (const tab of tabs) {
    const narrowed = tabs.filter((to) => lasting.switchTab({ tab, filter }, to).filter.team);
    assert.deepEqual(narrowed, [tab]);
  }
});

test("released links keep their meaning", () => {
  const parse = (text) => parseLink(new URLSearchParams(text));
  assert.equal(toFragment(parse("assignee=ben")), "#list=all&status=open&assignee=ben");
  assert.equal(toFragment(parse("list=waiting&channel=chat")), "#list=waiting&channel=chat");
  assert.equal(parse("list=set-aside"), null);
});

test("dates are whole local days, also across a new year and summer time", () => {
  for (const [dates, ...expected] of [
    ["today", "2026-01-02T23:00Z", undefined],
    ["7-days", "2025-12-27T23:00Z", undefined],
    ["this-month", "2025-12-31T23:00Z", undefined],
    ["last-month", "2025-11-30T23:00Z", "2025-12-31T23:00Z"],
    ["2026-03-29..2026-03-29", "2026-03-28T23:00Z", "2026-03-29T22:00Z"],
    ["2026-02-09..2026-02-02", "2026-02-01T23:00Z", "2026-02-09T23:00Z"],
    ["..2026-02-02", undefined, "2026-02-02T23:00Z"],
  ]) {
    const { since, until } = getTimeRange(dates, new Date("2026-01-03T12:00Z"));
    assert.deepEqual(
      [since, until],
      expected.map((time) => time && Date.parse(time)),
      dates,
    );
  }
});

test("the next conversation must still have the status of the filter", () => {
  const states = {
    open: { status: "open" },
    urgent: { status: "open", urgent: true },
    snoozed: { status: "open", urgent: true, snoozed: true },
    done: { status: "done", urgent: true },
    blocked: { status: "done", blocked: true },
    unwritten: null,
  };
  for (const [status, ...expected] of [
    [undefined, "open", "urgent"],
    ["open", "open", "urgent"],
    ["urgent", "urgent"],
    ["snoozed", "snoozed"],
    ["done", "done", "blocked"],
    ["blocked", "blocked"],
  ]) {
    const wanted = Object.keys(states).filter((name) => hasWantedStatus({ status }, states[name]));
    assert.deepEqual(wanted, expected, status);
  }
});

function startSearch(isLoaded = () => true) {
  const found = new FoundRows(isLoaded, () => {});
  const requests = [];
  found.matches.find(
    (before) => new Promise((resolve, reject) => requests.push({ before, resolve, reject })),
  );
  const respond = (names, next = null) => {
    const excerpt = `page ${requests.length}`;
    const matches = names.map((name) => ({ conversation: name, messageId: name, excerpt }));
    requests.at(-1).resolve({ matches, next });
    return settle();
  };
  return { found, matches: found.matches, requests, respond };
}

test("a replaced search is dropped, and the newest one waits for its response", async () => {
  const { found, matches, requests, respond } = startSearch();
  matches.refresh();
  matches.refresh();
  assert.equal(requests.length, 1);
  await respond(["old"]);
  assert.deepEqual([found.shown, matches.isPending], [[], true]);
  await respond(["new"]);
  assert.deepEqual([found.shown, requests.length], [["new"], 2]);
});

for (const isLate of [false, true]) {
  test(`events apply ${isLate ? "before" : "after"} the response, without a request`, async () => {
    const { found, matches, requests, respond } = startSearch();
    const names = ["erased", "withdrawn", "edited"];
    if (!isLate) await respond(names);
    matches.forget("erased");
    matches.edit("withdrawn", null);
    matches.edit("edited", "new text");
    if (isLate) await respond(names);
    assert.deepEqual([found.shown, requests.length], [["edited"], 1]);
    assert.equal(found.byName.get("edited").excerpt, "new text");
  });
}

test("an older page adds only new conversations", async () => {
  const { found, requests, respond } = startSearch();
  await respond(["a"], "cursor");
  found.showMore();
  await respond(["b", "a"]);
  found.showMore();
  assert.deepEqual(
    requests.map(({ before }) => before),
    [undefined, "cursor"],
  );
  assert.deepEqual(found.shown, ["a", "b"]);
  assert.equal(found.byName.get("a").excerpt, "page 1");
});

test("rows are wanted by fifties, ahead of the agent, and loaded ones are kept", async () => {
  const { found, respond } = startSearch((name) => name === "c199");
  await respond(Array.from({ length: 200 }, (_, index) => `c${index}`));
  assert.deepEqual([found.inUse.length, found.shown], [51, []]);
  found.follow("c40", () => true);
  assert.equal(found.inUse.length, 101);
  found.showMore();
  assert.equal(found.inUse.length, 151);
  found.showAll();
  assert.deepEqual([found.inUse.length, found.hasMore], [200, false]);
});

test("rows are loaded until one can follow the open conversation", async () => {
  const loaded = new Set();
  const { found, respond } = startSearch((name) => loaded.has(name));
  await respond(Array.from({ length: 300 }, (_, index) => `c${index}`));
  const render = (selected) => {
    found.follow(selected, (name) => name === "c3" || name === "c120");
    for (const name of found.inUse) loaded.add(name);
    return found.shown.length;
  };
  assert.deepEqual([null, null, "other", "c0"].map(render), [50, 50, 50, 50]);
  assert.deepEqual(["c3", "c3", "c3"].map(render), [100, 150, 150]);
});

test("a lost search is repeated, but not one that overloads the database", async ({ mock }) => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const { matches, requests } = startSearch();
  for (const error of [new Unreachable(), new QueryTimeout()]) {
    requests.at(-1).reject(error);
    await settle();
    assert.deepEqual([matches.error, matches.page], [error, null]);
    mock.timers.tick(RETRY_MS);
    assert.equal(requests.length, 2);
  }
});
