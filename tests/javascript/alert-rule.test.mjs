import assert from "node:assert/strict";
import { test } from "node:test";
import {
  AlertRule,
  BACKGROUND_DELAY_MS,
  isCountAlerting,
  NO_INPUT_MS,
} from "../../zmqchat/pages/shell/alert-rule.js";
import { Browser, pass } from "./alerts.mjs";

const START = 1000;
const need = (kind, seq = 1, time = START) => ({ kind, seq, time });
const OLD_CHAT = need("pressing", 1, START - 1);

function open(t) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const browser = new Browser();
  const addTab = (state = {}) => {
    const page = { isWorking: false, isObvious: true, isSeen: true, isPaused: false, ...state };
    const getters = Object.keys(page).map((name) => [name, () => page[name]]);
    const rule = new AlertRule({ ...Object.fromEntries(getters), ...browser.outputs });
    rule.connected(START);
    return { page, rule, show: (needs) => rule.update(new Map(Object.entries(needs))) };
  };
  const heard = async (ms = BACKGROUND_DELAY_MS) => {
    await pass(t, ms, BACKGROUND_DELAY_MS);
    return browser.alerts.splice(0).map(({ conversation }) => conversation);
  };
  return { addTab, heard, browser };
}

const WORKING = { isWorking: true };
for (const [title, one, state, expected] of [
  ["a mail, in the background", need("waiting"), {}, "at once"],
  ["a mail, beside the lists", need("waiting"), WORKING, "never"],
  ["a mail, behind a filter", need("waiting"), { ...WORKING, isObvious: false }, "at once"],
  ["a mail from before the page", need("waiting", 1, START - 1), {}, "never"],
  ["a handover of an answered mail", need("waiting", 0, 0), {}, "never"],
  ["a live chat, in the background", need("pressing"), {}, "at once"],
  ["a live chat from before the page", OLD_CHAT, {}, "at once"],
  ["a live chat in sight", need("pressing"), WORKING, "late"],
  ["a live chat out of sight", need("pressing"), { ...WORKING, isSeen: false }, "at once"],
  ["an unattended chat", need("unattended", 0, 0), {}, "at once"],
  ["an unattended chat in sight", need("unattended", 0, 0), WORKING, "late"],
  ["a live chat during a pause", need("pressing"), { isPaused: true }, "never"],
  ["one in sight during a pause", need("pressing"), { ...WORKING, isPaused: true }, "never"],
]) {
  test(`${title} alerts ${expected}`, async (t) => {
    const { addTab, heard, browser } = open(t);
    const { show } = addTab(state);
    show({ ann: one });
    show({ ann: one });
    assert.deepEqual(await heard(), expected === "at once" ? ["ann"] : []);
    assert.deepEqual(await heard(NO_INPUT_MS), expected === "late" ? ["ann"] : []);
    const isNews = one.kind !== "waiting" || one.time >= START;
    assert.deepEqual(browser.spoken, isNews && !state.isPaused ? ["ann"] : []);
  });
}

test("a new chat is said once, and each further message again", async (t) => {
  const { addTab, heard, browser } = open(t);
  const { show } = addTab(WORKING);
  show({ ann: need("waiting") });
  show({ ann: need("pressing") });
  await heard();
  assert.deepEqual(browser.spoken, ["ann"]);
  show({ ann: need("pressing", 2) });
  await heard();
  assert.deepEqual(browser.spoken, ["ann", "ann"]);
});

test("each further message alerts, but not the answer that precedes its case", async (t) => {
  const { addTab, heard } = open(t);
  const { show } = addTab();
  for (const seq of [1, 2, 0]) show({ ann: need("pressing", seq) });
  assert.deepEqual(await heard(), ["ann", "ann"]);
});

test("a chat that the page has just found alerts once if its customer writes", async (t) => {
  const { addTab, heard } = open(t);
  const { show } = addTab();
  for (const one of [OLD_CHAT, need("pressing", 2)]) show({ ann: one });
  assert.deepEqual(await heard(), ["ann"]);
});

test("a customer whom a colleague answers at once does not alert", async (t) => {
  const { addTab, heard } = open(t);
  const { show } = addTab();
  show({ ann: need("pressing") });
  show({});
  assert.deepEqual(await heard(), []);
});

test("a colleague's absence alerts for her live chats, but not for her mail", async (t) => {
  const { addTab, heard } = open(t);
  const { show } = addTab();
  show({ ann: need("colleagues"), bob: need("colleagues") });
  assert.deepEqual(await heard(), []);
  show({ ann: need("waiting"), bob: need("pressing") });
  assert.deepEqual(await heard(), ["bob"]);
});

test("a waiting customer who returns to the chat alerts again", async (t) => {
  const { addTab, heard } = open(t);
  const { show } = addTab();
  for (const kind of ["pressing", "waiting", "pressing"]) show({ ann: need(kind) });
  assert.deepEqual(await heard(), ["ann", "ann"]);
});

test("a key, or the end of the wait, cancels the late alert", async (t) => {
  const { addTab, heard } = open(t);
  const { show, rule } = addTab(WORKING);
  show({ ann: need("pressing") });
  await heard();
  rule.onInput();
  show({ ann: need("pressing"), bob: need("pressing"), cat: need("pressing") });
  show({ ann: need("pressing"), cat: need("pressing") });
  assert.deepEqual(await heard(NO_INPUT_MS + BACKGROUND_DELAY_MS), ["cat"]);
});

test("two tabs alert once, also if one has a gap, and not while she works in one", async (t) => {
  const { addTab, heard } = open(t);
  const tabs = [addTab(), addTab()];
  for (const { show } of tabs) {
    show({ ann: need("waiting") });
    assert.deepEqual(await heard(600_000), show === tabs[0].show ? ["ann"] : []);
  }
  tabs[1].page.isWorking = true;
  for (const { show } of tabs) show({ ann: need("waiting", 2) });
  assert.deepEqual(await heard(), []);
});

test("a handover alerts once, although the bell reports it too; a mention always does", async (t) => {
  const { addTab, heard } = open(t);
  const { show, rule } = addTab();
  show({ ann: need("pressing", 0, 0) });
  assert.deepEqual(await heard(5000), ["ann"]);
  rule.onBellItem({ entry: 1, conversation: "ann", kind: "assigned" }, "");
  rule.onBellItem({ entry: 2, conversation: "bob", kind: "assigned" }, "");
  assert.deepEqual(await heard(), ["bob"]);
  rule.onBellItem({ entry: 3, conversation: "ann", kind: "mention" }, "");
  assert.deepEqual(await heard(), ["ann"]);
});

test("many customers at once get only three notifications", async (t) => {
  const { addTab, browser } = open(t);
  addTab().show(Object.fromEntries([..."abcde"].map((name) => [name, OLD_CHAT])));
  await pass(t, BACKGROUND_DELAY_MS);
  assert.equal(browser.alerts.filter(({ isFolded }) => !isFolded).length, 3);
});

test("another page sounds for a rising count, unless a desk is open or alerts are paused", async () => {
  const sounds = (count, hasDesk, isPaused) =>
    isCountAlerting(1, count, { hasDesk: async () => hasDesk, isPaused: () => isPaused });
  const results = [sounds(2), sounds(1), sounds(2, true), sounds(2, false, true)];
  assert.deepEqual(await Promise.all(results), [true, false, false, false]);
});
