/**
 * Runs the client through random stories on a bad network. To search further:
 *
 *     ZMQCHAT_MODEL_SEED=1000 ZMQCHAT_STORIES=5000 node tests/javascript/client/simulation.test.mjs
 */

import assert from "node:assert/strict";
import { test } from "node:test";

import { NODE_URLS } from "./cluster.mjs";
import { World } from "./world.mjs";

const FIRST_SEED = Number(process.env.ZMQCHAT_MODEL_SEED ?? 1);
const STORIES = Number(process.env.ZMQCHAT_STORIES ?? 40);
const STEPS = 80;
const CALM_MS = 120_000;

/** One person writes in two windows. A reload replaces a window's tab. */
class Story {
  steps = [];
  windows = ["left", "right"].map((name) => ({ name, written: [] }));

  constructor(seed) {
    this.world = new World(seed);
    this.options = seed % 2 ? { getToken: async () => "ada" } : {};
  }

  actions = {
    write: (window) => this.write(window, 1),
    writeBurst: (window) => this.write(window, 6),
    answer: () => this.world.cluster.answer(this.user, `answer ${this.steps.length}`),
    editAnswer: () => {
      const { cluster } = this.world;
      const answers = cluster.conversation(this.user).messages.filter(({ agent }) => agent);
      if (answers.length > 0) cluster.edit(this.world.pick(answers), `edit ${this.steps.length}`);
    },
    correctAnswerAtOnce: () => {
      const { cluster } = this.world;
      this.actions.answer();
      cluster.edit(cluster.conversation(this.user).messages.at(-1), `edit ${this.steps.length}`);
    },
    reload: (window) => this.load(window),
    remount: async ({ tab }) => {
      await tab.act((client) => client.stop());
      await tab.act((client) => client.start());
    },
    loadOlder: ({ tab }) => tab.act((client) => client.loadOlder()),
    markRead: ({ tab }) => tab.act((client) => client.markRead()),
    killNode: () => {
      const { world } = this;
      const node = world.pick(NODE_URLS);
      world.network.kill(node, { isSilent: world.random() < 0.5 });
      world.later(world.random() * 30_000, () => world.network.deadNodes.delete(node));
    },
    blockUpgrades: () => {
      const { world } = this;
      world.network.refusesUpgrades = world.random() < 0.7; // may last beyond the story's end
      if (world.network.refusesUpgrades) world.cluster.closeSockets(1006);
    },
    limitRate: () => {
      this.world.cluster.limitedUntil = this.world.now + this.world.random() * 4000;
    },
    expireIdentity: () => this.options.getToken && this.world.cluster.usersByToken.clear(),
  };

  async play() {
    const { world } = this;
    for (const window of this.windows) await this.load(window);
    await world.run(1000);
    this.user = this.windows[0].tab.state.user;
    world.network.faultRate = world.pick([0.02, 0.1, 0.25]);
    // Each story leaves out some actions: frequent reloads would hide the damage of other faults.
    const names = Object.keys(this.actions).filter(() => world.random() < 0.7);
    await this.write(this.windows[0], 1);
    while (this.steps.length < STEPS) {
      const name = world.pick(["write", ...names]);
      const window = world.pick(this.windows);
      this.steps.push(`${name}(${window.name})`);
      await this.actions[name](window);
      await world.run(world.random() * world.pick([30, 500, 10_000]));
    }
    world.network.faultRate = 0;
    await world.run(CALM_MS);
    for (const window of this.windows) await this.checkResult(window);
  }

  async load(window) {
    window.tab?.close();
    window.tab = await this.world.openTab(this.options);
    window.tab.afterEachStep = checkScreen;
  }

  async write({ name, tab, written }, count) {
    if (!tab.state.user) return; // a site user cannot write yet
    for (let index = 0; index < count; index += 1) {
      written.push(`${name} ${written.length}`);
      await tab.send(written.at(-1));
    }
  }

  async checkResult({ name, tab, written }) {
    const stored = this.world.cluster.texts(this.user);
    const ownTexts = stored.filter((text) => text.startsWith(name));
    assert.deepEqual(ownTexts, written);
    for (let page = 0; tab.state.hasOlder && page < 100; page += 1) {
      await tab.act((client) => client.loadOlder());
      await this.world.run(500);
    }
    assert.deepEqual(tab.texts, stored);
    const { status, error, unsent } = tab.state;
    assert.deepEqual({ status, error, unsent }, { status: "online", error: null, unsent: [] });
  }
}

/** At every moment, messages are in order, and none is shown twice. */
function checkScreen({ messages, unsent }) {
  assert.ok(messages.every(({ seq }, index) => index === 0 || seq > messages[index - 1].seq));
  const texts = [...messages, ...unsent].map(({ msg }) => msg);
  assert.equal(new Set(texts).size, texts.length, "a message is shown twice");
}

test("every message appears once and in order", async (context) => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + STORIES; seed += 1) {
    const story = new Story(seed);
    try {
      await story.play();
    } catch (error) {
      context.diagnostic(`seed ${seed}: ${story.steps.join(" ")}`);
      throw error;
    }
  }
});
