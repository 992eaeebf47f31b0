import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";

import { OpenConversation } from "../../zmqchat/pages/client/open-conversation.js";

const message = (seq, id = `id ${seq}`) => ({ conversation: "ann", seq, id });
const some = (...seqs) => seqs.map((seq) => message(seq));

/** Open a conversation with three messages. The test answers each later request. */
async function open(context, { canResume = true } = {}) {
  const requests = [];
  const ask = (kind) => () => new Promise((answer) => requests.push({ kind, answer }));
  const here = { requests, resumes: [], contradictions: 0 };
  here.answer = (kind, response) => {
    const request = requests.shift();
    assert.equal(request.kind, kind);
    request.answer(response);
    return settle();
  };
  here.chat = new OpenConversation("ann", {
    api: { history: ask("history"), getReadState: ask("head") },
    send: ({ data }) => canResume && here.resumes.push(data) > 0,
    onPage: () => {},
    onChanged: () => {},
    onContradicted: () => {
      here.contradictions += 1;
    },
  });
  context.after(() => here.chat.close());
  await here.answer("history", { messages: some(1, 2, 3), hasMore: false });
  return here;
}

test("an ordinary reconnect sends one RESUME and nothing else", async (context) => {
  const { chat, resumes, requests } = await open(context);
  for (const seq of [3, 4]) {
    chat.disconnected();
    chat.connected();
    chat.merge(message(seq + 1));
    chat.onResumed({ conversation: "ann", upTo: seq + 1, complete: true });
    assert.deepEqual(resumes.shift().newest, { seq, id: `id ${seq}` });
  }
  assert.deepEqual([resumes, requests], [[], []]);
});

test("a message that no node has compared is named again", async (context) => {
  const { chat, resumes } = await open(context);
  chat.connected();
  chat.merge(message(4, "from the restored database"));
  chat.disconnected();
  chat.connected();
  assert.deepEqual([resumes[1].after, resumes[1].newest.id], [4, "id 3"]);
});

for (const [lastSeq, contradictions] of [
  [2, 1],
  [3, 0],
]) {
  test(`a missing third message with the head ${lastSeq}`, async (context) => {
    const here = await open(context);
    here.chat.connected();
    here.chat.onResumed({ conversation: "ann", upTo: 3, complete: false });
    await here.answer("history", { messages: some(1, 2), hasMore: false });
    assert.equal(here.contradictions, 0);
    here.chat.merge(message(4)); // overtakes the response with the head
    await here.answer("head", { lastSeq });
    assert.equal(here.contradictions, contradictions);
  });
}

test("a page that a live message has overtaken proves nothing", async (context) => {
  const here = await open(context, { canResume: false });
  here.chat.connected();
  here.chat.merge(message(4));
  await here.answer("history", { messages: some(1, 2, 3), hasMore: false });
  assert.deepEqual([here.contradictions, here.requests], [0, []]);
});

test("another id in a page or in an edit is a contradiction", async (context) => {
  const reloaded = await open(context, { canResume: false });
  reloaded.chat.connected();
  const messages = [message(1), message(2, "new"), message(3, "newer")];
  await reloaded.answer("history", { messages, hasMore: false });
  const edited = await open(context);
  edited.chat.onEdit(message(3, "new"));
  assert.deepEqual([reloaded.contradictions, edited.contradictions], [1, 1]);
});
