import assert from "node:assert/strict";
import { test } from "node:test";

import { Connection } from "../../../zmqchat/pages/client/connection.js";
import { NodeList } from "../../../zmqchat/pages/client/nodes.js";
import { NODE_URLS } from "./cluster.mjs";
import { World } from "./world.mjs";

const MINUTE = 60_000;

/** Open a chat without WebSockets, with one stored message. */
async function polling(options, fault = "refusesUpgrades") {
  const world = new World();
  world.network[fault] = true;
  const tab = await world.openTab(options);
  await world.run(200);
  await tab.send("first", { team: "sales" });
  await world.run(20_000);
  assert.deepEqual(tab.texts, ["first"]);
  return { world, tab, cluster: world.cluster, user: tab.state.user };
}

async function countPolls(world, durationMs) {
  world.network.requests = [];
  await world.run(durationMs);
  return world.network.requests.filter((path) => path.endsWith("/poll")).length;
}

for (const fault of ["refusesUpgrades", "ignoresUpgrades"]) {
  test(`${fault}: the chat works, and returns to a socket unnoticed`, async () => {
    const { world, tab, cluster, user } = await polling({}, fault);
    const stored = cluster.conversation(user);
    tab.afterEachStep = ({ status, error, isLoaded }) => {
      assert.deepEqual([status, error, isLoaded], ["online", null, true]);
    };
    assert.equal(stored.messages[0].route.team, "sales");
    cluster.answer(user, "answer");
    await world.run(4000);
    await tab.act((client) => client.markRead());
    await world.run(500);
    assert.equal(stored.readSeq, 2);
    cluster.edit(stored.messages[1], "edited");
    cluster.deskHere = false;
    await world.run(2 * MINUTE);
    assert.deepEqual([tab.texts, tab.state.deskHere], [["first", "edited"], false]);
    world.network[fault] = false;
    await world.run(2 * MINUTE);
    assert.equal(await countPolls(world, MINUTE), 0);
  });
}

const OTHER_CAUSES = {
  "nodes that reject sockets": { rejectsSockets: true },
  "close frames": { closeCode: 4001 },
  "one dead node": { socketNode: "http://dead.test" },
};
for (const [cause, settings] of Object.entries(OTHER_CAUSES)) {
  test(`no polling because of ${cause}`, async () => {
    const world = new World();
    world.network.kill("http://dead.test");
    Object.assign(world.cluster, settings);
    const tab = await world.openTab();
    tab.afterEachStep = ({ status }) => assert.notEqual(status, "online");
    assert.equal(await countPolls(world, 5 * MINUTE), 0);
  });
}

test("an outage is shown, and suspends polling", async () => {
  const { world, tab } = await polling();
  for (const node of NODE_URLS) world.network.kill(node);
  await world.run(4000);
  assert.notEqual(tab.state.status, "online");
  await tab.send("second");
  assert.equal(await countPolls(world, 5 * MINUTE), 0);
  world.network.deadNodes.clear();
  await world.run(2 * MINUTE);
  assert.deepEqual(tab.texts, ["first", "second"]);
});

test("a connection that cannot poll reports the block, but not in an outage", async () => {
  const { world, tab } = await polling();
  let state;
  const connection = new Connection({
    api: { getSocketAddress: async () => "ws://n1.test/mia" },
    nodes: new NodeList(NODE_URLS),
    onState: (next) => {
      state = next;
    },
  });
  await tab.act(() => connection.start());
  await world.run(MINUTE);
  assert.equal(state.isBlocked, true);
  world.network.kill(NODE_URLS[0]);
  await world.run(MINUTE);
  assert.equal(state.isBlocked, false);
});

test("polling slows down when idle or hidden, and ends with the client", async (context) => {
  const { world, tab } = await polling();
  assert.ok((await countPolls(world, 30_000)) >= 9);
  await world.run(10 * MINUTE);
  assert.ok((await countPolls(world, MINUTE)) <= 3);
  globalThis.document = { hidden: true };
  context.after(() => delete globalThis.document);
  assert.ok((await countPolls(world, 5 * MINUTE)) <= 5);
  await tab.act((client) => client.start());
  assert.equal(await countPolls(world, 500), 1);
  await tab.act((client) => client.stop());
  await world.run(MINUTE);
  assert.ok(world.isIdle);
});

test("nodes that refuse a poll are skipped, or waited for", async () => {
  const { world, tab, cluster, user } = await polling();
  cluster.pollRefusers.add(NODE_URLS[0]);
  cluster.answer(user, "answer");
  await world.run(4000);
  assert.deepEqual(tab.texts, ["first", "answer"]);
  cluster.pollRefusers.add(NODE_URLS[1]);
  await world.run(4000);
  assert.equal(await countPolls(world, MINUTE), 0);
  assert.match(tab.state.status, /waiting|connecting/);
});

for (const code of ["erased", "disabled"]) {
  test(`the chat closes when its customer is ${code}`, async () => {
    const { world, tab, cluster, user } = await polling();
    cluster[`${code}Users`].add(user);
    await world.run(4000);
    assert.deepEqual([tab.state.status, tab.state.error.code], ["closed", code]);
  });
}

test("a read mark from before a restore marks no new answer", async () => {
  const { world, tab, cluster, user } = await polling();
  await tab.act((client) => client.markRead());
  cluster.restore(user, 0);
  cluster.answer(user, "after the restore");
  await world.run(MINUTE);
  assert.deepEqual([tab.texts, cluster.conversation(user).readSeq], [["after the restore"], 0]);
});

for (const answers of [[], ["a"], ["a", "b"]]) {
  test(`a poll finds ${answers.length} messages in place of a lost one`, async () => {
    const { world, tab, cluster, user } = await polling();
    cluster.answer(user, "lost");
    await world.run(MINUTE);
    await tab.act((client) => client.markRead());
    cluster.lose(user, 1);
    for (const text of answers) cluster.answer(user, text);
    await world.run(MINUTE);
    assert.deepEqual([tab.texts, cluster.conversation(user).readSeq], [["first", ...answers], 0]);
  });
}

test("the chat stays online through a rate limit, an expiry and a refusal", async () => {
  const { world, tab, cluster } = await polling({ getToken: () => "ada" });
  tab.afterEachStep = ({ status }) => assert.equal(status, "online");
  cluster.limitedUntil = world.now + MINUTE;
  cluster.usersByToken.clear();
  cluster.refusedTexts.add("refused");
  for (const text of ["second", "refused", "third"]) await tab.send(text);
  assert.ok((await countPolls(world, MINUTE)) <= 12);
  await world.run(MINUTE);
  assert.deepEqual(tab.texts, ["first", "second", "third"]);
  assert.deepEqual([tab.state.error, tab.state.unsent[0].error.code], [null, "not_stored"]);
});
