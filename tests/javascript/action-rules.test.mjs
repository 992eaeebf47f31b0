import assert from "node:assert/strict";
import { test } from "node:test";

import { Unreachable } from "../../zmqchat/pages/client/rest.js";
import { chooseReopening, findApplicable } from "../../zmqchat/pages/desk/actions/action-rules.js";
import { conversationOpened } from "../../zmqchat/pages/desk/state/signals.js";
import { SpamGate } from "../../zmqchat/pages/desk/state/spam-gate.js";

const [CHAT, MAIL, MESSENGER] = ["", "email-", "telegram-"].map((k) => `v-${k}0123456789abcdef`);
const SPAM = { act: "done", spam: true };

/** "finished" is done. "Select all" has left out two live chats, and the agent has added one. */
function apply(action, facts = {}) {
  const names = [CHAT, MAIL, MESSENGER, "finished"];
  const summarize = (name) => ({ case: { status: name === "finished" ? "done" : "open" } });
  const picked = new Map(names.map((name) => [name, summarize(name)]));
  const all = { canBlock: true, missesWindow: () => false, ...facts };
  const { rows, leftOut } = findApplicable({ picked, omitted: [CHAT, "live"] }, action, all);
  return [rows.map(([name]) => name), Object.fromEntries(leftOut)];
}

const USUAL = { "bulk.done_skipped": 1, "bulk.live_skipped": 1 };

test("only a label applies to a finished conversation, and live chats are counted", () => {
  for (const act of ["give", "done"]) {
    assert.deepEqual(apply({ act }, { canBlock: false }), [[CHAT, MAIL, MESSENGER], USUAL]);
  }
  const all = [CHAT, MAIL, MESSENGER, "finished"];
  assert.deepEqual(apply({ act: "label" }), [all, { "bulk.live_skipped": 1 }]);
});

test("a snooze leaves out a conversation whose reply window would close", () => {
  const result = apply({ act: "snooze" }, { missesWindow: (name) => name === MESSENGER });
  assert.deepEqual(result, [[CHAT, MAIL], { ...USUAL, "bulk.window_skipped": 1 }]);
});

test("spam leaves out messengers, and also chats while old nodes run", () => {
  const leftOut = { ...USUAL, "bulk.messenger_skipped": 1 };
  assert.deepEqual(apply(SPAM), [[CHAT, MAIL], leftOut]);
  const duringUpgrade = { ...leftOut, "bulk.upgrade_skipped": 1 };
  assert.deepEqual(apply(SPAM, { canBlock: false }), [[MAIL], duringUpgrade]);
});

test("one button brings back a closed conversation, also a blocked one", () => {
  assert.deepEqual(chooseReopening({}, false), { act: "reopen", text: "case.reopen" });
  const blocked = { blocked: true };
  assert.deepEqual(chooseReopening(blocked, true), { act: "reopen", text: "case.not_spam" });
  assert.deepEqual(chooseReopening(blocked, false), { act: "unblock", text: "details.unblock" });
});

test("the desk asks again for spam in chats only until the upgrade has ended", async () => {
  const responses = [{}, new Unreachable("timeout"), { canBlockSpam: true }, {}];
  const request = async () => {
    const response = responses.shift();
    if (response instanceof Error) throw response;
    return response;
  };
  const gate = new SpamGate({ request }, false, () => {});
  const states = [gate.state];
  for (let opened = 0; opened < 4; opened += 1) {
    conversationOpened.emit(CHAT);
    await new Promise(setImmediate);
    states.push(gate.state);
  }
  assert.deepEqual(states, ["unknown", "closed", "closed", "open", "open"]);
});
