import assert from "node:assert/strict";
import { registerHooks } from "node:module";
import { beforeEach, mock, test } from "node:test";
import { toPublicMessage } from "../../zmqchat/pages/client/public/state.js";
import { Turn } from "../../zmqchat/pages/chat/turn.js";

// The real module fetches a catalogue from a node.
const source = `export const t = (key) =>
  ({ "buttons.solved": "Gelöst", "buttons.person": "Zum Menschen" })[key];`;
registerHooks({
  load: (url, context, next) =>
    url.endsWith("ui/i18n.js")
      ? { format: "module", source, shortCircuit: true }
      : next(url, context),
});
const { listChoices } = await import("../../zmqchat/pages/chat/buttons/choices.js");

const NOW = Date.UTC(2026, 0);
const question = { conversation: "bob", sender: "bob", createTime: new Date(NOW).toISOString() };
const person = { ...question, sender: "desk" };
const bot = { ...person, seq: 2, automatic: true };
const notice = { ...bot, interim: true };

let turn;
let onChanged;
let tick;

beforeEach((t) => {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: NOW - 1 });
  tick = (ms) => t.mock.timers.tick(ms);
  onChanged = mock.fn();
  turn = new Turn(onChanged);
});

function exits(...messages) {
  const found = turn.findExits(messages);
  return Object.keys(found).filter((name) => found[name]);
}

for (const [name, messages, expected] of [
  ["a bot's answer", [bot], ["person", "solved"]],
  ["its answer and a notice", [bot, notice], ["person", "solved"]],
  ["a further question", [bot, question, notice], ["person"]],
  ["a withdrawn answer", [{ ...bot, withdrawn: true }], ["person"]],
  ["a notice alone", [notice], []],
  ["buttons that are no bot's", [{ ...person, buttons: ["Yes"] }], []],
  ["a person's answer", [bot, person, question], []],
  ["the request for a person", [bot, { ...question, wantsPerson: true }, notice], []],
]) {
  test(`the exits after ${name}`, () => assert.deepEqual(exits(question, ...messages), expected));
}

test("the exits end with the topic, and return only with the next answer", () => {
  for (const topic of ["person", "done"]) {
    turn.set({ topic, botMs: 0 });
    assert.deepEqual(exits(question, bot), []);
  }
  turn.set({ topic: "bot", botMs: 0 });
  assert.deepEqual(exits(question, bot, question), []);
  const later = { ...bot, seq: 4 };
  assert.deepEqual(exits(question, bot, question, later, question), ["person"]);
});

test("a bot works from the question until its latest deadline", () => {
  turn.set({ topic: "bot", botMs: 0 });
  turn.onQuestion();
  tick(500);
  assert.ok(turn.isBotWorking);
  turn.set({ topic: "bot", botMs: 2500 });
  tick(2000);
  turn.set({ topic: "bot", botMs: 30_000 });
  turn.onQuestion();
  tick(29_999);
  assert.ok(turn.isBotWorking);
  onChanged.mock.resetCalls();
  tick(1);
  assert.deepEqual([turn.isBotWorking, onChanged.mock.callCount()], [false, 1]);
});

test("a bot types only beyond the grace, until its deadline or a silent reconnect", () => {
  turn.set({ topic: "bot", botMs: 2500 });
  assert.ok(!turn.isBotTyping);
  for (const end of [() => tick(30_000), () => turn.connected()]) {
    turn.set({ topic: "bot", botMs: 30_000 });
    assert.ok(turn.isBotTyping);
    end();
    tick(1000);
    assert.ok(!turn.isBotTyping);
  }
});

test("nothing waits without bots, or in a person's topic", () => {
  turn.onQuestion();
  assert.ok(!turn.isBotWorking);
  turn.set({ topic: "bot", botMs: 2500 });
  turn.set({ topic: "person", botMs: 0 });
  turn.onQuestion();
  assert.ok(!turn.isBotWorking);
});

test("after a reconnect, the topic is the bot's unless the node objects", () => {
  turn.set({ topic: "person", botMs: 0 });
  turn.connected();
  assert.equal(turn.topic, "person");
  turn.set({ topic: "person", botMs: 0 });
  tick(5000);
  assert.equal(turn.topic, "person");
  turn.connected();
  tick(5000);
  assert.equal(turn.topic, "bot");
});

test("the chat's buttons replace a bot's of the same name, also in English", () => {
  const own = ["talk to a person", "Zum Menschen", "gelöst", "Delivery"];
  for (const isAdded of [true, false]) {
    const labels = listChoices(own, { solved: isAdded, person: isAdded });
    assert.deepEqual(labels, ["Delivery", "Gelöst", "Zum Menschen"]);
  }
  assert.deepEqual(listChoices([], { solved: false, person: true }), ["Zum Menschen"]);
});

test("the client's state says which messages a bot wrote", () => {
  const marks = [question, person, bot].map((message) => toPublicMessage(message).automatic);
  assert.deepEqual(marks, [false, false, true]);
});
