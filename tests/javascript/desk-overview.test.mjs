import assert from "node:assert/strict";
import { test } from "node:test";
import { getPaneState, makeTitle } from "../../zmqchat/pages/desk/state/overview.js";

const TEXTS = {
  "desk.name": "Inbox",
  "header.disconnected": "Not connected",
  "queue.silent_count": "{count} silent",
  "queue.unattended_count": "{count} unattended",
};
const translate = (key, values) => TEXTS[key].replace("{count}", values?.count);

for (const [expected, pendingCount, running, isLost] of [
  ["Inbox", 0, {}],
  ["(3) Inbox", 3, {}],
  ["2 silent · Inbox", 0, { silent: ["ann", "bob"] }],
  ["1 unattended · Inbox", 0, { unattended: ["ann"], silent: ["ann"] }],
  [
    "(1) 2 unattended · 1 silent · Inbox",
    1,
    { unattended: ["ann", "bob"], silent: ["bob", "cat"] },
  ],
  ["Not connected · Inbox", 3, { unattended: ["ann"], silent: ["bob"] }, true],
]) {
  test(`the tab's title says "${expected}"`, () => {
    const chats = { unattended: [], silent: [], ...running };
    assert.equal(makeTitle(pendingCount, chats, isLost, translate), expected);
  });
}

test("the empty pane reports a silent chat, unless a customer waits", () => {
  const getState = (waiting, silent) => getPaneState({ waiting, silent, known: 2 }, null);
  assert.deepEqual(
    [getState(0, 1), getState(1, 1), getState(0, 0)],
    ["silent", "waiting", "answered"],
  );
});

test("without conversations, the empty pane offers the setup to all but agents", () => {
  const getState = (account) => getPaneState({ waiting: 0, silent: 0, known: 0 }, account);
  const accounts = [null, { role: "admin" }, { role: "agent" }];
  assert.deepEqual(accounts.map(getState), ["setup", "setup", "empty"]);
});
