import assert from "node:assert/strict";
import { test } from "node:test";
import { NO_INPUT_MS, QueueAlerts } from "../../zmqchat/pages/desk/state/queue-alerts.js";

const [OLD, NEW] = [1, 2];

function makeDesk(t, isAttended) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const alerted = [];
  const alerts = new QueueAlerts({
    isAttended: () => isAttended,
    isSeen: (name) => name !== "hidden",
    isNewMessage: (time) => time >= NEW,
    alert: (name) => alerted.push(name),
  });
  const show = (times) => alerts.update(new Map(Object.entries(times)));
  return { alerts, alerted, show, wait: () => t.mock.timers.tick(NO_INPUT_MS) };
}

test("an untouched desk alerts once for the live chats that it finds", (t) => {
  const { show, alerted } = makeDesk(t, false);
  show({ ann: OLD, bob: OLD });
  show({ ann: OLD, bob: OLD });
  assert.deepEqual(alerted, ["ann"]);
});

test("a new message at an unattended desk is left to its own alert", (t) => {
  const { show, wait, alerted } = makeDesk(t, false);
  show({ ann: NEW });
  wait();
  assert.deepEqual(alerted, []);
});

test("a waiting customer who returns to the chat alerts again", (t) => {
  const { show, alerted } = makeDesk(t, false);
  for (const times of [{ ann: OLD }, {}, { ann: OLD }]) show(times);
  assert.deepEqual(alerted, ["ann", "ann"]);
});

test("a working agent hears only the messages that are out of sight", (t) => {
  const { alerts, show, wait, alerted } = makeDesk(t, true);
  show({ ann: NEW, hidden: NEW });
  show({ ann: NEW + 1, hidden: NEW + 1 });
  alerts.onInput();
  wait();
  assert.deepEqual(alerted, ["hidden", "hidden"]);
});

test("an agent who has just walked away is called back, unless the wait has ended", (t) => {
  const { show, wait, alerted } = makeDesk(t, true);
  show({ ann: NEW, bob: NEW });
  show({ ann: NEW + 1 });
  assert.deepEqual(alerted, []);
  wait();
  assert.deepEqual(alerted, ["ann"]);
});
