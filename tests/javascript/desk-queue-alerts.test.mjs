import assert from "node:assert/strict";
import { test } from "node:test";
import { NO_INPUT_MS, QueueAlerts } from "../../zmqchat/pages/desk/state/queue-alerts.js";

const [OLD, NEW] = [1, 2];
const wait = (conversation, writtenAt, here = true) => ({ conversation, writtenAt, here });

function makeDesk(t, idleMs) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const desk = { idleMs, alerted: [], isSeen: true };
  const alerts = new QueueAlerts({
    hasRecentInput: (withinMs = 60_000) => desk.idleMs < withinMs,
    isNewMessage: (time) => time >= NEW,
    alert: (name) => desk.alerted.push(name),
  });
  desk.show = (...waits) =>
    alerts.update(
      waits,
      ({ here }) => here,
      () => desk.isSeen,
    );
  desk.pass = (ms) => {
    desk.idleMs += ms;
    t.mock.timers.tick(ms);
  };
  return desk;
}

test("an untouched desk alerts once for the live chats that it finds, but not for mail", (t) => {
  const desk = makeDesk(t, Infinity);
  const waits = [wait("mail", OLD, false), wait("ann", OLD), wait("bob", OLD)];
  desk.show(...waits);
  desk.show(...waits);
  assert.deepEqual(desk.alerted, ["ann"]);
});

test("a new message at an unattended desk is left to its own alert", (t) => {
  const desk = makeDesk(t, Infinity);
  desk.show(wait("ann", NEW));
  desk.pass(NO_INPUT_MS);
  assert.deepEqual(desk.alerted, []);
});

test("a waiting customer's first return to the chat alerts", (t) => {
  const desk = makeDesk(t, Infinity);
  for (const here of [false, true, false, true]) desk.show(wait("ann", OLD, here));
  assert.deepEqual(desk.alerted, ["ann"]);
});

test("a working agent hears only a row that is out of sight", (t) => {
  const desk = makeDesk(t, 0);
  desk.show(wait("ann", NEW));
  desk.isSeen = false;
  desk.show(wait("ann", NEW + 1), wait("bob", NEW));
  desk.pass(1000);
  desk.idleMs = 0;
  desk.pass(NO_INPUT_MS - 1000);
  assert.deepEqual(desk.alerted, ["bob"]);
});

test("an agent who has just walked away is called back, unless the wait has ended", (t) => {
  const desk = makeDesk(t, 5000);
  desk.show(wait("ann", NEW), wait("bob", NEW));
  desk.show(wait("ann", NEW + 1));
  assert.deepEqual(desk.alerted, []);
  desk.pass(NO_INPUT_MS);
  assert.deepEqual(desk.alerted, ["ann"]);
});
