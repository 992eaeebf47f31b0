import assert from "node:assert/strict";
import { test } from "node:test";

import { SeenMemory } from "../../zmqchat/pages/desk/seen/memory.js";
import { isBeyond, listRows, nameNewest } from "../../zmqchat/pages/desk/seen/rows.js";

// A row's seq or entry id is also its time.
const at = (ms) => new Date(ms).toISOString();
const mail = (seq, fields) => ({
  id: `m${seq}`,
  seq,
  conversation: "eva",
  receiver: "desk",
  createTime: at(seq),
  ...fields,
});
const answer = (seq, agent, fields) => mail(seq, { receiver: "eva", agent, ...fields });
const entry = (id, kind, fields) => ({
  id,
  kind,
  author: "tom",
  agent: "Tom",
  msg: "",
  createTime: at(id),
  ...fields,
});
const note = (id, fields) => entry(id, "note", { msg: "Wait", ...fields });
const HELD = [{ clientId: "t1", agent: "Tom", msg: "Grüße" }];
const HELD_NAME = "t1:4224938097"; // as zlib computes it

function load({ messages = [], entries = [], held = [], assignee = null, waitingSince = null }) {
  return {
    cards: messages.map((card) => [card].flat()),
    entries,
    held,
    case: { assignee, waitingSince },
  };
}

function list({ writingSince = Infinity, ...fields }) {
  return listRows(load(fields), {
    user: "mia",
    isOwn: ({ agent }) => agent === "Mia",
    writingSince,
  });
}

function makeMemory(world = { now: 0, ids: [] }) {
  const storage = { load: () => world.ids, save: (ids) => Object.assign(world, { ids }) };
  return new SeenMemory(() => world.now, storage);
}

const EXAMPLES = [
  ["a mail with files is one row", { messages: [[mail(1), mail(2), mail(3)]] }, "mail 1"],
  [
    "each open mail and note counts",
    { messages: [mail(1), mail(3)], entries: [note(2)] },
    "mail 1, note 2, mail 3",
  ],
  [
    "what precedes the open question is history",
    { messages: [mail(1), answer(2, "Tom"), mail(4)], entries: [note(3)] },
    "mail 4",
  ],
  [
    "a closed question is history",
    { messages: [mail(1), mail(3)], entries: [entry(2, "done")] },
    "mail 3",
  ],
  ["a mailed note counts", { entries: [note(1, { author: "" })] }, "note 1"],
  ["the last answer counts", { messages: [mail(1), answer(2, "Tom")] }, "answer 2"],
  [
    "own rows never count",
    { messages: [answer(1, "Mia")], entries: [note(2, { author: "mia" })] },
    "",
  ],
  [
    "automatic rows neither count nor settle",
    {
      messages: [mail(1), answer(2, "Bot", { interim: true })],
      entries: [note(3, { reason: "copy_failed" })],
    },
    "mail 1",
  ],
  [
    "a withdrawn answer settles nothing",
    { messages: [mail(1), answer(2, "Tom", { withdrawn: true })] },
    "mail 1",
  ],
  [
    "a mail that an answer missed stays open",
    { messages: [mail(1), mail(2), answer(3, "Mia")], waitingSince: at(2) },
    "mail 2",
  ],
  [
    "nothing since the draft began is history",
    { messages: [mail(1), answer(3, "Tom"), mail(4)], writingSince: 2 },
    "answer 3, mail 4",
  ],
  [
    "a takeover counts while it stands",
    { entries: [entry(1, "take")], assignee: "tom" },
    "takeover 1",
  ],
  [
    "a handover to her counts only with a note",
    {
      entries: [
        entry(1, "take"),
        entry(2, "give", { to: "mia" }),
        note(3, { kind: "give", to: "mia" }),
      ],
      assignee: "mia",
    },
    "note 3",
  ],
];

for (const [name, conversation, expected] of EXAMPLES) {
  test(name, () => {
    const rows = list(conversation).map(({ kind, time }) => `${kind} ${time}`);
    assert.equal(rows.join(", "), expected);
  });
}

test("a Send names all parts of a mail, and nothing beyond a gap", () => {
  const conversation = { messages: [[mail(1), mail(2)], mail(4)], entries: [note(7)], held: HELD };
  const seen = nameNewest(load(conversation));
  assert.deepEqual(seen, { seq: 2, entry: 7, held: [HELD_NAME] });
  const beyond = list(conversation).filter((row) => isBeyond(row, seen));
  assert.deepEqual(
    beyond.map(({ id }) => id),
    ["mail m4"],
  );
});

test("a skipped mail stays unseen, and seen ones outlive a reload", () => {
  const world = { now: 0, ids: [] };
  const rows = list({ messages: [mail(1), mail(2), mail(3)] });
  makeMemory(world).look(rows, ({ seq }) => seq !== 2, Infinity);
  assert.equal(makeMemory(world).findUnseen(rows).seq, 2);
});

test("a colleague who takes over and answers meanwhile causes one warning", () => {
  const memory = makeMemory();
  const taken = { entries: [entry(2, "take")], assignee: "tom", writingSince: 1 };
  const rows = list({ ...taken, held: HELD });
  memory.look(rows, () => true, 1);
  assert.equal(memory.findUnseen(rows).held, HELD_NAME);
  memory.onWarned(memory.findUnseen(rows), rows);
  memory.look(rows, () => true, 1);
  const afterLeaving = list({ ...taken, messages: [answer(3, "Tom", HELD[0])] });
  assert.equal(memory.findUnseen(afterLeaving), undefined);

  const rewritten = { ...HELD[0], msg: "No refund" };
  for (const resent of [{ held: [rewritten] }, { messages: [answer(3, "Tom", rewritten)] }])
    assert.equal(memory.findUnseen(list({ ...taken, ...resent })).kind, "answer");
});

test("a warning covers neither a double press nor a row that is out of sight", () => {
  const world = { now: 0, ids: [] };
  const memory = makeMemory(world);
  const rows = list({ messages: [mail(1), mail(2)] });
  memory.onWarned(rows[0], rows);
  world.now = 400;
  assert.equal(memory.isPaused, true);
  world.now = 1000;
  assert.equal(memory.isPaused, false);
  assert.equal(memory.findUnseen(rows).seq, 2);
});

test("a row's first lines may come on screen one after another", () => {
  const memory = makeMemory();
  assert.equal(memory.addLines("mail", [true, false, false]), false);
  assert.equal(memory.addLines("mail", []), false);
  assert.equal(memory.addLines("note", [false, true, true]), false);
  assert.equal(memory.addLines("mail", [false, true, true]), true);
});
