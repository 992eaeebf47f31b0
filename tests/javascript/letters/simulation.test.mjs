/** An agent works at random in two tabs and on a phone. LETTER_SEEDS sets the number of runs. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { PendingLetters } from "../../../zmqchat/pages/compose/pending-letters.js";
import { Entry } from "../../../zmqchat/pages/desk/letters/state/entry.js";
import { LetterRequests } from "../../../zmqchat/pages/desk/letters/state/requests.js";
import { isDraft } from "../../../zmqchat/pages/desk/letters/state/store.js";
import { World } from "./world.mjs";

const SEEDS = Number(process.env.LETTER_SEEDS ?? 40);
const STEPS = 84;
const ACTIONS = [
  "begin",
  "type",
  "type",
  "type",
  "type",
  "send",
  "undo",
  "discard",
  "reload",
  "refresh",
  "answer",
  "travel",
  "correct",
  "hear",
];

/** Each key adds a unique word and makes it the recipient. Each Send has a unique alias. */
class Agent {
  words = new Set();
  sends = new Map();
  undone = new Set();

  constructor(world) {
    this.world = world;
  }

  begin(tab) {
    const conversation = this.world.pick(["ann", "bob"]);
    return this.type(tab, tab.store.begin({ kind: "answer", conversation }));
  }

  type({ store }, draft) {
    if (!draft) return;
    const word = this.world.newId();
    this.words.add(word);
    return store.change(draft.id, { msg: `${draft.content.msg} ${word}`, to: word });
  }

  async send(tab, draft) {
    if (!draft) return;
    const alias = this.world.newId();
    this.sends.set(alias, draft.content.msg);
    const seen = { seq: this.world.node.mails.length };
    await tab.store.send(draft.id, { seen }, { alias });
  }

  async undo({ store }) {
    const letter = this.world.pick(store.list().filter((one) => !isDraft(one)));
    if (letter && (await store.undo(letter.id))) this.undone.add(letter.content.alias);
  }

  discard({ store }, draft) {
    if (!draft) return;
    for (const word of draft.content.msg.split(" ")) this.words.delete(word);
    store.discard(draft.id);
  }

  answer(tab) {
    this.send(tab, this.begin(tab));
  }

  /** Undo, type and Send, without waiting for a response. */
  correct(tab) {
    tab.store.readStorage(); // as when a tab gets the focus
    this.undo(tab);
    const letter = this.world.pick(tab.store.list().filter(({ status }) => status === "undoing"));
    if (!letter) return;
    this.send(tab, this.type(tab, letter));
    assert.equal(tab.store.get(letter.id).status, "sending");
  }

  /** The messages of sent letters arrive, perhaps before the responses. */
  hear({ store }) {
    for (const { id, state } of this.world.node.rows.values())
      if (state === "sent") store.onLeft(id);
  }

  travel({ browser }) {
    this.world.cutOff = this.world.cutOff ? null : browser;
  }

  reload(tab) {
    tab.reload();
  }

  refresh({ store }) {
    store.refresh();
  }
}

async function simulate(seed) {
  const world = new World(seed);
  const agent = new Agent(world);
  world.faultRate = world.pick([0.05, 0.2, 0.4]);
  world.node.refuse = (act) => act === "send" && world.random() < 0.2 && "unseen";
  for (const browser of ["laptop", "laptop", "phone"]) world.open(browser);
  for (let step = 0; step < STEPS; step += 1) {
    const tab = world.pick(world.tabs);
    agent[world.pick(ACTIONS)](tab, world.pick(tab.store.list().filter(isDraft)));
    await world.pass(world.pick([0, 10, 300, 1000, 4000]));
  }
  world.faultRate = 0;
  world.cutOff = null;
  await world.pass(90_000);
  checkStorage(world, seed); // nobody had to ask again
  for (let round = 0; round < 2; round += 1) {
    for (const { store } of world.tabs) store.refresh();
    await world.pass(20_000);
  }
  checkStorage(world, seed);
  checkOrder(world, agent, seed);
  checkResult(world, agent, seed);
}

function checkOrder({ node }, agent, seed) {
  const pressed = [...agent.sends.keys()];
  const newest = new Map();
  for (const { conversation, alias } of node.mails) {
    const place = pressed.indexOf(alias);
    assert.ok(place >= (newest.get(conversation) ?? -1), `seed ${seed}: followed its replacement`);
    newest.set(conversation, place);
  }
}

function checkStorage(world, seed) {
  for (const { browser } of world.tabs)
    assert.deepEqual(world.getStorage(browser).keys(""), [], `seed ${seed}: still pending`);
}

function checkResult({ node, tabs }, agent, seed) {
  const drafts = node.letters.map(({ content }) => content);
  const contents = [...drafts, ...node.mails];
  const kept = new Set(contents.flatMap(({ msg }) => msg.split(" ")));
  for (const word of agent.words) assert.ok(kept.has(word), `seed ${seed}: lost ${word}`);
  for (const { msg, to } of contents)
    assert.ok(msg.endsWith(` ${to}`), `seed ${seed}: mixed letters`);
  for (const { alias, msg } of node.mails) {
    assert.equal(agent.sends.get(alias), msg, `seed ${seed}: a mail without its own Send`);
    assert.ok(!agent.undone.has(alias), `seed ${seed}: left after Undo`);
    agent.sends.delete(alias);
  }
  const texts = drafts.map(({ msg }) => msg).sort();
  for (const tab of tabs) assert.deepEqual(tab.texts, texts, `seed ${seed}: a tab is outdated`);
}

async function simulateAll() {
  for (let seed = 1; seed <= SEEDS; seed += 1) await simulate(seed);
}

test("no text is lost, each mail is one Send, and none follows a later one", () => simulateAll());

// Each replaces a method, and gets the original as its first argument.
const FAULTS = {
  "tabs share one copy": [
    PendingLetters,
    "add",
    /lost/,
    function (add, change) {
      for (const other of this.all) if (other.id === change.id) this.remove(other);
      add(change);
    },
  ],
  "only the text follows another tab": [
    Entry,
    "showChange",
    /mixed/,
    function (show, change) {
      show({ ...change, content: { ...change.content, to: this.content.to } });
    },
  ],
  "Undo ignores a Send that is on its way": [
    LetterRequests,
    "submit",
    /after Undo|lost/,
    (submit, change, isExpired) =>
      change.act === "undo" && change.options
        ? { ...change, state: "draft" }
        : submit(change, isExpired),
  ],
  "a Send does not ask about the author's own answers": [
    LetterRequests,
    "submit",
    /followed its replacement/,
    (submit, change, isExpired) => submit({ ...change, options: change.options && {} }, isExpired),
  ],
  "every response counts as success": [
    LetterRequests,
    "submit",
    /lost/,
    async (submit, change, isExpired) => ({
      ...(await submit(change, isExpired)),
      version: change.version,
    }),
  ],
};

for (const [name, [{ prototype }, method, symptom, fault]] of Object.entries(FAULTS)) {
  test(`the simulation notices if ${name}`, async ({ mock }) => {
    const original = prototype[method];
    mock.method(prototype, method, function (...values) {
      return fault.call(this, original.bind(this), ...values);
    });
    await assert.rejects(simulateAll(), symptom);
  });
}
