import assert from "node:assert/strict";
import { test } from "node:test";
import { News } from "../../zmqchat/pages/chat/news.js";
import { setServerTime } from "../../zmqchat/pages/client/clock.js";
import { countAbove, MOMENT_MS, Speech, TYPING_PAUSE_MS } from "../../zmqchat/pages/ui/speech.js";

const NOW = 1_000_000;

function open(t) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const lines = [];
  const speech = new Speech((line) => {
    lines.push(line);
    return () => lines.splice(lines.indexOf(line), 1);
  });
  const after = (ms = MOMENT_MS) => {
    t.mock.timers.tick(ms);
    return lines;
  };
  return { speech, after };
}

test("one moment is one line, in order, and stays for seven seconds", (t) => {
  const { speech, after } = open(t);
  for (const text of ["Maya: One\n two", "", "Saved!", "Saved!"]) speech.say(text);
  assert.deepEqual(after(), ["Maya: One two.\nSaved!"]);
  assert.equal(after(6999).length, 1);
  assert.deepEqual(after(1), []);
});

test("a key keeps only its last text, and equal texts with different keys", (t) => {
  const { speech, after } = open(t);
  speech.say("To Ann", { key: "recipient" });
  speech.say("ok", { key: 1 });
  speech.say("ok", { key: 2 });
  speech.say("To Ben", { key: "recipient" });
  assert.deepEqual(after(), ["ok.\nok.\nTo Ben."]);
});

test("a status that is cleared within its moment is not said", (t) => {
  const { speech, after } = open(t);
  speech.say("Ann is typing", { key: "typing" });
  speech.say("Ann: Hello");
  speech.say("", { key: "typing" });
  assert.deepEqual(after(), ["Ann: Hello."]);
});

test("a text of a later moment is said again", (t) => {
  const { speech, after } = open(t);
  speech.say("Nobody waits.");
  after();
  speech.say("Nobody waits.");
  assert.deepEqual(after(), ["Nobody waits.", "Nobody waits."]);
});

for (const [limit, kept, count, expected] of [
  [1, 0, 1, "1"],
  [1, 0, 2, "2 new"],
  [5, 5, 5, "1 2 3 4 5"],
  [5, 5, 7, "7 new 3 4 5 6 7"],
]) {
  test(`${count} texts with a limit of ${limit} are said as "${expected}"`, (t) => {
    const { speech, after } = open(t);
    const summarize = countAbove(limit, (total) => `${total} new`, kept);
    speech.say("Done");
    for (let number = 1; number <= count; number += 1) speech.say(`${number}`, { summarize });
    assert.equal(after()[0].replaceAll(".\n", " "), `Done ${expected}.`);
  });
}

test("a dialog removes what was said, and delays what was not", (t) => {
  const { speech, after } = open(t);
  speech.say("Old");
  after();
  speech.say("New");
  after(MOMENT_MS - 1);
  speech.restart();
  assert.deepEqual(after(MOMENT_MS - 1), []);
  assert.deepEqual(after(1), ["New."]);
});

test("texts wait for a pause in the typing", (t) => {
  const { speech, after } = open(t);
  for (const text of ["Before", "Between", ""]) {
    speech.say(text);
    speech.hold();
    assert.deepEqual(after(TYPING_PAUSE_MS - 1), []);
  }
  assert.deepEqual(after(1), ["Before.\nBetween."]);
  speech.say("After");
  assert.equal(after()[1], "After.");
});

test("an erasure removes whatever may name its customer", (t) => {
  const { speech, after } = open(t);
  for (const conversation of ["ann", "ben", undefined]) {
    speech.say(`About ${conversation}`, { conversation });
    after();
  }
  speech.say("Ann again", { conversation: "ann" });
  speech.say("Erased");
  speech.forget("ann");
  assert.deepEqual(after(), ["About ben.", "Erased."]);
});

test("an erasure of an unknown customer removes the texts about all", (t) => {
  const { speech, after } = open(t);
  speech.say("About Ann", { conversation: "ann" });
  after();
  speech.say("About Ben", { conversation: "ben" });
  speech.say("Erased", { conversation: "" });
  speech.forget(null);
  assert.deepEqual(after(), ["Erased."]);
});

const message = (seq, time = NOW, version = 0) => ({
  seq,
  version,
  createTime: new Date(time).toISOString(),
});
const note = (key, time) => ({ key, date: new Date(time) });

function load(t, messages, deviceTime = NOW) {
  t.mock.timers.enable({ apis: ["Date"], now: deviceTime });
  setServerTime(deviceTime);
  return new News(messages, []);
}

test("history is no news, whenever it arrives", (t) => {
  const news = load(t, [message(5, NOW - 90_000)]);
  const pages = [message(4), message(5, NOW - 90_000), message(6, NOW - 60_000)];
  assert.deepEqual(news.take(pages, [note("earlier", NOW - 1)]), []);
});

test("new messages, notes and edits are news once, in order", (t) => {
  const news = load(t, [message(1)]);
  const messages = [message(1), message(2, NOW - 100), message(3, NOW + 2)];
  const rows = [note("new", NOW + 1)];
  assert.deepEqual(news.take(messages, rows), [messages[1], rows[0], messages[2]]);
  assert.deepEqual(news.take(messages, rows), []);
  assert.deepEqual(news.take([message(1, NOW, 1)], rows), [message(1, NOW, 1)]);
});

test("a device whose clock is ahead still gets news", (t) => {
  const news = load(t, [], NOW + 3_600_000);
  setServerTime(NOW);
  assert.deepEqual(news.take([message(1)], []), [message(1)]);
});
