/** An agent types without looking, in two tabs and on a phone. LETTER_SEEDS sets the number of runs. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { Field } from "../../../zmqchat/pages/desk/letters/state/field.js";
import { isDraft } from "../../../zmqchat/pages/desk/letters/state/store.js";
import { Desk } from "./desk.mjs";
import { World } from "./world.mjs";

const SEEDS = Number(process.env.LETTER_SEEDS ?? 40);
const STEPS = 80;
const MAILS = ["ann", "bob"];
const CONVERSATIONS = [...MAILS, "chat-cem", "chat-di"];
const CHOICES = ["open", "click", "forward", "resume", "putAside", "undo", "reload"];
const OTHER_ACTIONS = ["type", "type", "type", "send", "sendAndDone", "discard", "receive"];

/** She looks at the recipient only when she makes a choice. */
class Agent {
  keyCount = 0;

  constructor(world, browser, addresses) {
    this.world = world;
    this.addresses = addresses;
    this.desk = new Desk(world.open(browser), addresses);
    this.open();
  }

  get wouldMisdirect() {
    return this.desk.hasCursor && this.desk.recipient !== this.chosen;
  }

  look() {
    this.chosen = this.desk.recipient;
  }

  open() {
    this.desk.open(this.world.pick(CONVERSATIONS));
    this.look();
  }

  click() {
    this.desk.focus();
    this.look();
  }

  openLetter(letter) {
    if (!letter) return;
    this.desk.openLetter(letter.id);
    this.look();
  }

  forward() {
    const { store, conversation } = this.desk;
    this.openLetter(store.begin({ kind: "forward", conversation, to: this.world.newId() }));
    this.type();
  }

  resume() {
    this.openLetter(this.world.pick(this.desk.store.list().filter(isDraft)));
  }

  putAside() {
    if (this.desk.letter?.content.kind !== "forward") return;
    this.desk.field.update("");
    this.look();
  }

  undo() {
    const { store } = this.desk;
    const letter = this.world.pick(store.list().filter((one) => !isDraft(one)));
    if (letter) store.undo(letter.id);
    this.openLetter(letter);
  }

  reload() {
    this.desk = new Desk(this.desk.tab.reload(), this.addresses);
    this.open();
  }

  type() {
    const { field, store, letter, hasCursor } = this.desk;
    if (!hasCursor) return;
    this.keyCount += 1;
    field.onTyped();
    if (!letter) return;
    this.desk.getSession(letter.id).isTouched = true;
    store.change(letter.id, { msg: `${letter.content.msg}x` });
  }

  /** Return whether it was accepted. */
  async send() {
    const { field, store, letter, hasCursor } = this.desk;
    if (!hasCursor) return false;
    if (!letter) return new Promise((resolve) => this.world.after(300, () => resolve(true)));
    field.onSend(letter);
    const seen = { seq: this.world.node.mails.length };
    const { outcome } = await store.send(letter.id, { seen });
    return outcome === "held";
  }

  async sendAndDone() {
    const { desk } = this;
    const { conversation } = desk;
    if (!(await this.send()) || desk !== this.desk || desk.conversation !== conversation) return;
    const next = this.world.pick(CONVERSATIONS.filter((one) => one !== conversation));
    desk.field.advanceAfterSend(() => desk.open(next));
    if (!MAILS.includes(conversation) || desk.letter?.content.kind !== "answer") return;
    assert.ok(desk.hasCursor, "the next e-mail counts as chosen");
    this.look();
  }

  discard() {
    this.desk.store.discard(this.desk.letterId);
  }

  /** A mail arrives that asks for answers to another address. */
  receive() {
    this.addresses.set(this.world.pick(MAILS), this.world.newId());
    this.desk.store.refresh();
  }
}

async function simulate(seed) {
  const world = new World(seed);
  world.faultRate = world.pick([0.05, 0.2, 0.4]);
  world.node.refuse = (act) => act === "send" && world.random() < 0.3 && "unseen";
  const addresses = new Map(MAILS.map((name) => [name, name]));
  const agents = ["laptop", "laptop", "phone"].map((one) => new Agent(world, one, addresses));
  const check = () =>
    assert.ok(!agents.some((one) => one.wouldMisdirect), `seed ${seed}: an unchosen recipient`);
  for (let step = 0; step < STEPS; step += 1) {
    const agent = world.pick(agents);
    agent.desk.field.onPressed();
    agent[world.pick([...CHOICES, ...OTHER_ACTIONS])]();
    check();
    await world.pass(world.pick([0, 10, 300, 1000, 4000]), check); // a key can follow any event
  }
  assert.ok(
    agents.some(({ keyCount }) => keyCount > 0),
    `seed ${seed}: she could never type`,
  );
}

async function simulateAll() {
  for (let seed = 1; seed <= SEEDS; seed += 1) await simulate(seed);
}

test("no keystroke reaches a recipient whom the agent did not choose", () => simulateAll());

test("the example in field.js", async () => {
  const world = new World();
  const agent = new Agent(world, "laptop", new Map(MAILS.map((name) => [name, name])));
  const { desk } = agent;
  const check = (...expected) =>
    assert.deepEqual([desk.conversation, desk.letter?.content.kind, desk.hasCursor], expected);
  const send = () => {
    agent.type();
    agent.send();
    return world.pass(1000);
  };
  desk.open("ann");
  check("ann", "answer", true);
  agent.forward();
  check("ann", "forward", true);
  await send();
  check("ann", "answer", false);
  agent.click();
  check("ann", "answer", true);
  await send();
  desk.field.advanceAfterSend(() => desk.open("bob"));
  check("bob", "answer", true);
  await send();
  desk.field.advanceAfterSend(() => desk.open("chat-cem"));
  check("chat-cem", undefined, false);
});

test("a refused forward does not take a cursor that a new address has released", async () => {
  const world = new World();
  world.node.refuse = (act) => act === "send" && "unseen";
  const agent = new Agent(world, "laptop", new Map([["ann", "ann@home.example"]]));
  agent.desk.open("ann");
  agent.forward();
  agent.send();
  agent.click();
  agent.addresses.set("ann", "ann@work.example");
  agent.desk.field.update();
  await world.pass(1000);
  assert.equal(agent.desk.hasCursor, false);
});

// Each replaces a method of the field.
const FAULTS = {
  "the cursor follows into the next chat": ["advanceAfterSend", (openNext) => openNext()],
  "late drafts are treated like an opening": [
    "onStoreChanged",
    function () {
      this.update();
      this.onOpened();
    },
  ],
  "every refused letter takes the field": [
    "reopenRefused",
    function ({ id }) {
      this.update(id);
    },
  ],
};

for (const [name, [method, fault]] of Object.entries(FAULTS)) {
  test(`the simulation notices if ${name}`, async ({ mock }) => {
    mock.method(Field.prototype, method, fault);
    await assert.rejects(simulateAll(), /unchosen recipient/);
  });
}
