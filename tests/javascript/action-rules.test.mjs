import assert from "node:assert/strict";
import { test } from "node:test";

import {
  chooseReopening,
  findApplicable,
  findInterruptedSnooze,
  nameClosing,
  nameUnsent,
} from "../../zmqchat/pages/desk/actions/action-rules.js";

const [CHAT, MAIL, MESSENGER] = ["", "email-", "telegram-"].map((k) => `v-${k}0123456789abcdef`);
const SPAM = { act: "done", spam: true };

/** "finished" is done. "Select all" has left out two live chats, and the agent has added one. */
function apply(action, missesWindow = () => false) {
  const names = [CHAT, MAIL, MESSENGER, "finished"];
  const summarize = (name) => ({ case: { status: name === "finished" ? "done" : "open" } });
  const picked = new Map(names.map((name) => [name, summarize(name)]));
  const { rows, leftOut } = findApplicable(
    { picked, omitted: [CHAT, "live"] },
    action,
    missesWindow,
  );
  return [rows.map(([name]) => name), Object.fromEntries(leftOut)];
}

const USUAL = { "bulk.done_skipped": 1, "bulk.live_skipped": 1 };

test("only a label applies to a finished conversation, and live chats are counted", () => {
  for (const act of ["give", "done"]) {
    assert.deepEqual(apply({ act }), [[CHAT, MAIL, MESSENGER], USUAL]);
  }
  const all = [CHAT, MAIL, MESSENGER, "finished"];
  assert.deepEqual(apply({ act: "label" }), [all, { "bulk.live_skipped": 1 }]);
});

test("a snooze leaves out a conversation whose reply window would close", () => {
  const result = apply({ act: "snooze" }, (name) => name === MESSENGER);
  assert.deepEqual(result, [[CHAT, MAIL], { ...USUAL, "bulk.window_skipped": 1 }]);
});

test("spam leaves out messengers", () => {
  const leftOut = { ...USUAL, "bulk.messenger_skipped": 1 };
  assert.deepEqual(apply(SPAM), [[CHAT, MAIL], leftOut]);
});

test("a warning names the button that closes the conversation", () => {
  const ways = [{}, SPAM, { duplicateOf: MAIL }, { thanks: true }, { noAnswerNeeded: true }];
  const texts = ["case.done", "case.spam", "case.duplicate", "thanks.close", "case.no_answer"];
  assert.deepEqual(ways.map(nameClosing), texts);
});

test("one button brings back a closed conversation, also a blocked one", () => {
  assert.deepEqual(chooseReopening({}, false), { act: "reopen", text: "case.reopen" });
  const blocked = { blocked: true };
  assert.deepEqual(chooseReopening(blocked, true), { act: "reopen", text: "case.not_spam" });
  assert.deepEqual(chooseReopening(blocked, false), { act: "unblock", text: "details.unblock" });
});

test("an unsent note is named wherever an unsent answer is", () => {
  const name = (answer, note) =>
    ["leaving", "closing"].map((action) =>
      nameUnsent({ answer, note }, action).join(" ").replaceAll("composer.", ""),
    );
  assert.deepEqual(name(false, false), ["", ""]);
  assert.deepEqual(name(true, false), ["unsent", "done_with_draft"]);
  assert.deepEqual(name(false, true), ["unsent_note", "done_with_note"]);
  assert.deepEqual(name(true, true), ["unsent_note unsent", "unsent_note done_with_draft"]);
});

test("an interrupted snooze is offered until its time, with its reminder", () => {
  const until = "2030-01-04T09:00:00.000Z";
  const [due, state] = [Date.parse(until), { promisedUntil: until, reminder: null }];
  const entries = [{ reason: "snoozed", msg: "old" }, { reason: "snoozed", msg: "call" }, {}];
  assert.deepEqual(findInterruptedSnooze(state, due - 1, entries), { until, msg: "call" });
  assert.equal(findInterruptedSnooze({ ...state, reminder: "call" }, due - 1).msg, "call");
  assert.equal(findInterruptedSnooze(state, due, entries), null);
  assert.equal(findInterruptedSnooze({ reminder: "call" }, 0, entries), null);
});
