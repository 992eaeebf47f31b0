import assert from "node:assert/strict";
import { test } from "node:test";

import { CaseUndo } from "../../zmqchat/pages/desk/state/undo.js";

const inMinutes = (minutes) => new Date(Date.now() + minutes * 60_000).toISOString();

const TARGET = { conversation: "ann", seen: null, seq: 2, version: 10 };
const [DONE, SNOOZE, GIVE] = [{ act: "done" }, { act: "snooze" }, { act: "give", to: "tom" }];
const SPAM = { act: "done", spam: true };
const OPEN = { status: "open", waitingSince: null };
const WAITING = { ...OPEN, waitingSince: inMinutes(-10) };
const SNOOZED = { ...OPEN, snoozed: true, snoozedUntil: inMinutes(60), reminder: "Ask the depot" };
const WOKEN = { ...WAITING, reminder: "Ask the depot" };
const NEWER = { lastSeq: 3 };

/** `row` is the conversation as the page knows it once the action's opposite is applied. */
async function undo(action, before, row = {}, undoLetter = undefined) {
  const sent = [];
  const requests = { send: async (target, one) => sent.push({ ...one, version: target.version }) };
  const roster = { summary: () => ({ lastSeq: 2, answer: null, case: OPEN, ...row }) };
  const caseUndo = new CaseUndo(requests, roster);
  const isReversed = await caseUndo.reverse(TARGET, action, before, undoLetter);
  return { isReversed, sent, acts: sent.map(({ act }) => act).join(" ") };
}

test("each action has its opposite", async () => {
  for (const [action, before, acts] of [
    [DONE, WAITING, "reopen"],
    [DONE, { ...WAITING, urgent: true }, "reopen urgent"],
    [DONE, { status: "done" }, "reopen"],
    [SNOOZE, WAITING, "unsnooze"],
    [GIVE, WAITING, "give_back"],
    [GIVE, { status: "done" }, "give_back done"],
  ]) {
    const result = await undo(action, before);
    assert.deepEqual([result.isReversed, result.acts], [true, acts]);
  }
  const { sent } = await undo({ act: "give", team: "sales" }, { ...WAITING, team: "billing" });
  assert.deepEqual(sent, [{ act: "give", to: undefined, team: "billing", version: 10 }]);
});

test("after a newer message, only a closing action is reversed", async () => {
  for (const action of [GIVE, { act: "give", team: "sales" }, SNOOZE]) {
    const result = await undo(action, { ...WOKEN, urgent: true }, NEWER);
    assert.deepEqual([result.isReversed, result.sent], [false, []]);
  }
  for (const action of [DONE, SPAM]) {
    const { isReversed, sent } = await undo(action, WAITING, NEWER);
    assert.equal(isReversed, true);
    assert.deepEqual(sent, [{ act: "reopen", spam: action.spam, version: 10 }]);
  }
});

test("a running snooze continues, unless it is intact or the customer has asked again", async () => {
  const { sent } = await undo(DONE, SNOOZED, { case: WAITING });
  const { snoozedUntil: until, reminder: msg } = SNOOZED;
  assert.deepEqual(sent[1], { act: "snooze", until, msg, version: 10 });
  assert.equal((await undo(DONE, { ...SNOOZED, snoozedUntil: null })).acts, "reopen snooze");
  assert.equal((await undo(DONE, SNOOZED, NEWER)).acts, "reopen snooze");
  assert.equal((await undo(DONE, SNOOZED, { ...NEWER, case: WAITING })).acts, "reopen");
  assert.equal((await undo(GIVE, SNOOZED, { case: SNOOZED })).acts, "give_back");
});

test("a snooze that has ended is not repeated: the customer waits, unless answered since", async () => {
  const answered = (minutes) => ({ answer: { createTime: inMinutes(minutes) } });
  for (const before of [WOKEN, { ...SNOOZED, snoozedUntil: inMinutes(-10) }]) {
    assert.equal((await undo(DONE, before, answered(-20))).acts, "reopen wait");
    assert.equal((await undo(SNOOZE, before)).acts, "unsnooze wait");
    assert.equal((await undo(GIVE, before, { case: WOKEN })).acts, "give_back");
    assert.equal((await undo(DONE, before, { ...NEWER, ...answered(-1) })).acts, "reopen");
  }
});

test("a letter is always cancelled, which reverses only a plain Done", async () => {
  for (const [action, row, isBack, acts] of [
    [DONE, {}, true, ""],
    [DONE, NEWER, false, "reopen"],
    [SPAM, {}, true, "reopen"],
    [SNOOZE, {}, true, "unsnooze"],
    [GIVE, NEWER, true, ""],
  ]) {
    let calls = 0;
    const result = await undo(action, WAITING, row, async () => ++calls && isBack);
    assert.deepEqual([calls, result.acts], [1, acts]);
  }
  const { sent } = await undo(SPAM, WAITING, {}, async () => true);
  assert.equal(sent[0].version, undefined);
});
