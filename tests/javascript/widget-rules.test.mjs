import assert from "node:assert/strict";
import { test } from "node:test";
import { FrameRules } from "../../zmqchat/pages/widget/frame-rules.js";

const DAY_MS = 24 * 3600 * 1000;
const identity = (renewInMs) => ({
  "zmqchat-identity": JSON.stringify({ renewAt: Date.now() + renewInMs }),
});
const wrote = (daysAgo) => ({
  ...identity(DAY_MS),
  "zmqchat-last-message": `${Date.now() - daysAgo * DAY_MS}`,
});
const TOKEN = { token: "a.b.c" };
const RENEWABLE = { ...TOKEN, getToken: () => {} };

// The decision before a node has admitted the page, and afterwards.
for (const [title, state, expected] of [
  ["an open chat", { isOpen: true }, "load load"],
  ["a new visitor", {}, "none none"],
  ["a visitor who has only looked", { values: identity(DAY_MS) }, "wait load"],
  ["a conversation of six days ago", { values: wrote(6) }, "load load"],
  ["one of eight days ago", { values: wrote(8) }, "wait load"],
  ["an unsent message", { values: { ...wrote(8), "zmqchat-unsent/1": "x" } }, "load load"],
  ["a user with getToken", { user: RENEWABLE }, "wait load"],
  ["a token alone", { user: TOKEN }, "wait load"],
  ["a token and its identity", { user: TOKEN, values: identity(DAY_MS) }, "wait load"],
  ["a token and an old identity", { user: TOKEN, values: identity(-1) }, "wait load"],
  ["a guest who has signed in", { user: RENEWABLE, values: { "signed-in/v": "x" } }, "wait load"],
]) {
  test(`the frame for ${title}: ${expected}`, () => {
    const rules = new FrameRules();
    const decide = (more) => rules.decide({ user: null, values: {}, ...state, ...more });
    const before = decide();
    rules.isAdmitted = true;
    assert.equal([before, decide()].join(" "), expected);
  });
}

test("only a token that cannot be renewed stops waiting for a busy node", () => {
  const rules = Object.assign(new FrameRules(), { waits: 3 });
  const decisions = [TOKEN, RENEWABLE].map((user) => rules.decide({ user, values: {} }));
  assert.deepEqual(decisions, ["load", "wait"]);
});
