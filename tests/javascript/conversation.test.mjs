import assert from "node:assert/strict";
import { test } from "node:test";

import { Conversation } from "../../zmqchat/pages/client/conversation.js";
import { History } from "../../zmqchat/pages/client/history.js";

const some = (...seqs) => seqs.map((seq) => ({ seq, msg: `m${seq}` }));
const seqs = (conversation) => conversation.messages.map(({ seq }) => seq);
const progress = (conversation) => [conversation.contiguousSeq, conversation.hasGap];

test("the latest edit wins in any order", () => {
  const chat = new Conversation("ann");
  const edit = (seq, version) => chat.update({ seq, version, msg: `v${version}` });
  edit(1, 1);
  edit(3, 2);
  edit(3, 1);
  chat.addNewest(some(3, 4), true, 0);
  edit(4, 1);
  chat.add(...some(4));
  assert.deepEqual(
    chat.messages.map(({ msg }) => msg),
    ["v2", "v1"],
  );
  assert.equal(chat.get(1).msg, "v1");
});

test("a message received both live and from the history appears once, in order", () => {
  const chat = new Conversation("ann");
  for (const message of some(5, 4)) chat.add(message);
  assert.deepEqual(progress(chat), [0, true]);
  chat.addNewest(some(3, 4, 5), true, chat.newestSeq);
  for (const message of some(6, 5)) chat.add(message);
  assert.deepEqual(seqs(chat), [3, 4, 5, 6]);
  assert.deepEqual(progress(chat), [6, false]);
  assert.equal(chat.hasOlder, true);
});

test("a gap stays open until the history is loaded; a seq that it lacks does not exist", () => {
  const chat = new Conversation("ann");
  chat.addNewest(some(1, 2), false, 0);
  for (const message of some(5, 7)) chat.add(message);
  assert.deepEqual(progress(chat), [2, true]);
  chat.addMissed(some(3), true, 7);
  assert.deepEqual(progress(chat), [3, true]);
  chat.add(...some(8));
  chat.addMissed(some(5), false, 7);
  assert.deepEqual(progress(chat), [8, false]);
});

test("resuming closes gaps, or the newest page replaces the loaded messages", () => {
  const chat = new Conversation("ann");
  chat.addNewest(some(1, 2), false, 0);
  for (const message of some(4, 6)) chat.add(message);
  chat.markResumed(5);
  assert.deepEqual(progress(chat), [6, false]);
  chat.invalidate();
  chat.add(...some(900));
  assert.deepEqual([chat.isLoaded, chat.messages.length], [false, 5]);
  chat.addNewest(some(898, 899, 900), true, 900);
  assert.deepEqual(seqs(chat), [898, 899, 900]);
  assert.deepEqual(progress(chat), [900, false]);
  assert.equal(chat.hasOlder, true);
});

test("an older page that arrives after a reload is discarded and requested again", async () => {
  const chat = new Conversation("ann");
  chat.addNewest(some(8, 9), true, 0);
  const requests = [];
  const api = {
    history: (_, { before }) => new Promise((answer) => requests.push({ before, answer })),
  };
  const history = new History(api, chat, () => {});
  const reading = history.loadOlder();
  chat.invalidate();
  chat.addNewest(some(18, 19), true, 19);
  requests[0].answer({ messages: some(6, 7), hasMore: true });
  await reading;
  assert.deepEqual(seqs(chat), [18, 19]);
  const again = history.loadOlder();
  requests[1].answer({ messages: some(16, 17), hasMore: true });
  await again;
  assert.deepEqual(
    requests.map(({ before }) => before),
    [8, 18],
  );
  assert.deepEqual(seqs(chat), [16, 17, 18, 19]);
});

test("a late copy of an old message leaves no gap in the history", () => {
  const conversation = new Conversation("ann");
  conversation.addNewest([{ seq: 8 }, { seq: 9 }], true, 0);
  conversation.add({ seq: 2 });
  assert.equal(conversation.oldestSeq, 8);
});
